package differential

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/javatest"
)

const (
	filterClass = "io.debezium.transforms.Filter"
	routerClass = "io.debezium.transforms.ContentBasedRouter"
)

func expressionGenerators() []generator {
	return []generator{{class: filterClass, draw: drawGroovyStep}, {class: routerClass, draw: drawGroovyStep}}
}

// lengthOfFloat matches the length that the grammar's SHOW puts before a string with a float in scientific notation.
var lengthOfFloat = regexp.MustCompile(`(?m)^topic c-?\d\.\d+\.(.*\d\.\d+E)`)

func expressionDifferences() []difference {
	return []difference{
		{"does not support this operation", func(m *mismatch) bool {
			return strings.Contains(m.cdcdError, "cdcd does not support this operation")
		}},
		{"Groovy 4 fails internally", func(m *mismatch) bool { return m.javaFailsWith("WrongMethodTypeException") }},
		{"digits of FLOAT and DOUBLE", func(m *mismatch) bool {
			return m.equalAfter(func(text string) string { return lengthOfFloat.ReplaceAllString(text, "$1") })
		}},
	}
}

func drawGroovyStep(c *testCase, class string) {
	drawScriptStep(c, class, pick(c, "jsr223.groovy", "jsr223.groovy", "jsr223.Groovy"), groovyGrammar)
}

func drawJavaScriptStep(c *testCase, class string) {
	drawScriptStep(c, class, "jsr223.graal.js", javaScriptGrammar)
}

func drawScriptStep(c *testCase, class, language string, g grammar) {
	w := &scriptWriter{testCase: c, grammar: g, unwrapped: c.chance(25)}
	if w.unwrapped {
		c.addStep("io.debezium.transforms.ExtractNewRecordState", options{
			"add.headers": "op,table", "delete.tombstone.handling.mode": pick(c, "tombstone", "rewrite"),
			"replace.null.with.default": pick(c, "true", "false"),
		})
	}
	o := options{"language": language}
	c.maybe(25, o, "null.handling.mode", "keep", "drop", "evaluate", "EVALUATE", " drop")
	c.maybe(25, o, "topic.regex", `p\.shop\..*`, `p\.shop\.t`, `(?!.*heartbeat).*`, `.*\.t`, "shop", "")
	if class == filterClass {
		o["condition"] = w.expand("FILTER", 0)
	} else {
		o["topic.expression"] = w.expand("ROUTER", 0)
	}
	c.addStep(class, o)
}

const graalPOM = `<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>cdcd</groupId><artifactId>graaljs</artifactId><version>1</version><packaging>pom</packaging>
  <dependencies>
    <dependency><groupId>org.graalvm.js</groupId><artifactId>js</artifactId><version>22.3.5</version></dependency>
    <dependency><groupId>org.graalvm.js</groupId><artifactId>js-scriptengine</artifactId><version>22.3.5</version></dependency>
  </dependencies>
</project>`

// TestGraalJS compares JavaScript expressions. GraalJS is a large download and creates a context
// for each record, so it is not part of TestTransforms.
func TestGraalJS(t *testing.T) {
	if os.Getenv("CDCD_TEST_ALL") == "" {
		t.Skip("set CDCD_TEST_ALL to compare with GraalJS")
	}
	jars, err := fetch.Item{Name: "graaljs", Recipe: graalPOM, Make: func(ctx context.Context, dir string) (string, error) {
		return "GraalJS", fetch.Jars(ctx, dir, []byte(graalPOM))
	}}.Get(t.Context())
	fetch.Require(t, err)
	cases := uint64(1000)
	if os.Getenv("CDCD_SEED") != "" {
		cases = 1
	}
	cases, first := envNumber(t, "CDCD_CASES", cases), envNumber(t, "CDCD_SEED", 1)
	r := newRound(t, javatest.Start(t, filepath.Join(jars.Dir, "*")))
	r.verbose = cases == 1
	for seed := first; seed < first+cases; seed++ {
		class := []string{filterClass, routerClass}[seed%2]
		r.run(drawCase(seed, generator{class: class, draw: drawJavaScriptStep}), class)
	}
	r.logTallies()
	for class, count := range r.tallies {
		if cases >= 100 && count.equal < count.cases {
			t.Errorf("%s has only %d equal changes in %d cases", class, count.equal, count.cases)
		}
	}
}
