// Package textfile reads user-supplied text files, such as configurations, table definitions,
// certificates and passwords. It converts UTF-16 to UTF-8 and removes byte-order marks, both of
// which some editors and shells write. It also limits file size and YAML complexity.
package textfile
