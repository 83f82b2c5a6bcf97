package property

import (
	"bytes"
	"fmt"
	"strings"
)

// Size limits of one connector configuration. docs/reference/limits.md lists them.
const (
	maxProperties    = 10_000
	maxReferences    = 1000
	maxTopicGroups   = 1000
	maxResolvedBytes = 4 << 20 // total size of the values of ${…} references
)

var errResolvedLimit = fmt.Errorf("the resolved values of ${…} references exceed the limit of %d MiB", maxResolvedBytes>>20)

// checkCounts returns an [Error] if a configuration has too many properties or ${provider:…}
// references.
func checkCounts(props map[string]string) error {
	if len(props) > maxProperties {
		return Error{Name: "name", Text: fmt.Sprintf("the configuration exceeds the limit of %d properties", maxProperties)}
	}
	references := 0
	for name, value := range props {
		for _, text := range []string{name, value} {
			if strings.Contains(text, "${") && !isVerbatim(name) {
				references += len(reference.FindAllStringIndex(text, maxReferences+1))
			}
		}
	}
	if references > maxReferences {
		return Error{Name: "name", Text: fmt.Sprintf("the configuration exceeds the limit of %d references such as ${env:NAME}", maxReferences)}
	}
	return nil
}

// limitedOutput collects the output of an ${exec:…} program. Write fails if the output
// exceeds maxResolvedBytes.
type limitedOutput struct {
	buffer   bytes.Buffer
	exceeded bool
}

func (o *limitedOutput) Write(p []byte) (int, error) {
	if o.exceeded = o.exceeded || o.buffer.Len()+len(p) > maxResolvedBytes; o.exceeded {
		return 0, errResolvedLimit
	}
	return o.buffer.Write(p)
}
