// Package docs reads the Markdown pages of the repository. Its tests check every code block,
// inline command, link and file name, using the program or parser that each is written for.
//
// The tests never resolve or dial an address in an example. Parsers that need a download
// (promtool, Flink, Ruby, PHP) run only with CDCD_TEST_ALL. The installation commands are
// tested separately, in the "packaging" package.
package docs
