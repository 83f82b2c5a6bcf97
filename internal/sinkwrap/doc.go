// Package sinkwrap wraps a sink without hiding its optional interfaces. A wrapper embeds [Base],
// overrides some methods, and is passed to [Extend].
package sinkwrap
