// Package tablepattern writes and analyzes the regular expressions of include lists, such as shop\..*.
package tablepattern
