// Package manual renders the embedded pages of the manual for the status page. A page's name is its
// path below docs, such as guides/archive.md.
package manual
