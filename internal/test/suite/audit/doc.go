// Package audit contains only tests. They check cdcd's promise on real servers: a topic equals its table, or
// cdcd reports that it may not, and a repair never makes it worse. See docs/internals/audit.md.
package audit
