// Package printing holds the compilation steps that several printers share.
package printing
