// Package markdown parses the manual's pages as GitHub does, for the status page and for the
// checks of the manual.
package markdown
