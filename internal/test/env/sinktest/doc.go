// Package sinktest is the conformance suite that every sink must pass.
package sinktest
