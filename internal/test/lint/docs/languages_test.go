package docs

import (
	"encoding/xml"
	"errors"
	"fmt"
	"go/format"
	"regexp"
	"strings"

	"cdcd/internal/test/env/fetch"

	protoparser "github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/reporter"
	sqlparser "github.com/pingcap/tidb/pkg/parser"
	_ "github.com/pingcap/tidb/pkg/parser/test_driver" // the parser's literals
)

// quickJava shortens the start of a JVM.
const quickJava = "-XX:TieredStopAtLevel=1"

var (
	codeStart   = regexp.MustCompile(`^(\{\s*"|"[\w.]+":|\w+:\s*[\n{]|(ALTER|CREATE|DELETE|GRANT|INSERT|SELECT|SET|UPDATE) )`)
	importLines = regexp.MustCompile(`(?m)^(import \([^)]*\)|(package|import) .*)\n`)
)

// sql parses MySQL's dialect, or Flink's for a table with a connector. "…" stands for a name.
func (c checker) sql(text string) error {
	if strings.Contains(text, "'connector' =") {
		return c.flink(text)
	}
	_, _, err := sqlparser.New().ParseSQL(strings.ReplaceAll(text, "…", "omitted"))
	return err
}

// parseGo parses a file, declarations, statements, or the elements of a literal.
func parseGo(text string) error {
	if strings.HasSuffix(text, ",\n") {
		text = "_ = T{\n" + text + "}"
	}
	imports, body := splitImports(text)
	_, err1 := format.Source([]byte(imports))
	_, err2 := format.Source([]byte(body))
	return errors.Join(err1, err2)
}

// java parses statements, class members, or a file, with javac's parser.
func (c checker) java(text string) error {
	return c.optional("java", func(c checker) error {
		fetch.Command(c, "java")
		imports, body := splitImports(text)
		var errs []error
		for _, frame := range []string{"%sclass Sample { void run() { %s } }", "%sclass Sample { %s }"} {
			_, err := c.run("java", quickJava, "com.sun.tools.javac.Main", "-encoding", "UTF-8", "-proc:none",
				"-XDshould-stop.ifNoError=PARSE", "-XDshould-stop.ifError=PARSE", c.write("Sample.java", fmt.Sprintf(frame, imports, body)))
			if err == nil {
				return nil
			}
			errs = append(errs, err)
		}
		return fmt.Errorf("write Java statements or class members, with a comment for omitted code: %w", errors.Join(errs...))
	})
}

func splitImports(text string) (imports, body string) {
	return strings.Join(importLines.FindAllString(text, -1), ""), importLines.ReplaceAllString(text, "")
}

func (c checker) python(text string) error {
	return c.optional("python", func(c checker) error {
		fetch.Command(c, "python3")
		_, err := c.run("python3", "-m", "ast", c.write("sample.py", text))
		return err
	})
}

func (c checker) ruby(text string) error {
	return c.debianTool("ruby", "ruby", "--disable=gems", "-c", c.write("sample.rb", text))
}

func (c checker) php(text string) error {
	return c.debianTool("php8.4-cli", "php8.4", "-n", "-l", c.write("sample.php", "<?php "+text))
}

func parseProto(text string) error {
	_, err := protoparser.Parse("sample.proto", strings.NewReader(text), reporter.NewHandler(nil))
	return err
}

func parseXML(text string) error {
	return xml.Unmarshal([]byte("<sample>"+text+"</sample>"), new(struct{}))
}
