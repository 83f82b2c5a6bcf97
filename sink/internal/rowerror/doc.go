// Package rowerror marks the encoding errors that the values of one row cause. Only a marked
// error can become a dead letter. Every other error stops or restarts the connector.
package rowerror
