// Package columnlist finds the entries of column.exclude.list and of the mask and truncate
// properties that match no column. A typo in such an entry publishes the column unchanged.
package columnlist
