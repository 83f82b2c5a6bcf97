// Package docs reads the Markdown pages of the repository. Its tests check every code block,
// inline command, link and named file in them with the program or parser that would read it.
//
// No sample address is resolved or dialled. Parsers that need a download (promtool, Flink,
// Ruby, PHP) run only with CDCD_TEST_ALL. Package packaging runs the installation commands.
package docs
