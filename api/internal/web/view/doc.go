// Package view renders the status page as HTML, and embeds its stylesheet, script and icon.
//
// Rendering reads no clock and performs no I/O. Names and errors are escaped, and their control
// and bidirectional characters are replaced. Only the embedded manual is trusted HTML. No page
// contains an inline style or script, and only refreshing requires the script.
//
// The script matches old and new elements by their id, data-key, href or class. An item of a
// list that can be reordered needs a data-key, so that the focus stays on that item.
package view
