package connecttest

import (
	"archive/zip"
	"bytes"
	"context"
	_ "embed"
	"io"
	"os"
	"path/filepath"
	"strings"

	"cdcd/internal/testenv/fetch"
)

//go:embed pom.xml
var pom string

//go:embed scripting.xml
var scriptingPOM string

// plugin is a Debezium connector.
type plugin struct{ database, version string }

// The versions of Debezium that are run.
const (
	Written = "3.6.1.Final" // whose records cdcd writes by default
	Newest  = "3.7.1.Final"
)

// plugins are the connectors of a version.
func plugins(version string) []plugin { return []plugin{{"mysql", version}, {"mariadb", version}} }

// item is the cache's folder of its jars.
func (p plugin) item() fetch.Item {
	recipe := strings.NewReplacer("DATABASE", p.database, "VERSION", p.version).Replace(pom)
	return fetch.Item{
		Name: "debezium-" + p.database + "-" + p.version, Recipe: recipe,
		Make: func(ctx context.Context, dir string) (string, error) {
			return "Debezium for " + p.database + " " + p.version, fetch.Jars(ctx, dir, []byte(recipe))
		},
	}
}

// scriptingPlugin is the folder of Debezium's transforms that take an expression.
const scriptingPlugin = "scripting"

// scripting is the cache's folder of these transforms, with Groovy.
func scripting() fetch.Item {
	const classes = "io.debezium.transforms.Filter\nio.debezium.transforms.ContentBasedRouter\n"
	return fetch.Item{
		Name: "debezium-scripting", Recipe: scriptingPOM + classes,
		Make: func(ctx context.Context, dir string) (string, error) {
			if err := fetch.Jars(ctx, dir, []byte(scriptingPOM)); err != nil {
				return "", err
			}
			return "Debezium's transforms with Groovy", nameClasses(filepath.Join(dir, "services.jar"), "transforms.Transformation", classes)
		},
	}
}

// nameClasses writes a jar that tells Kafka Connect of classes of a kind whose own jar does
// not.
func nameClasses(file, kind, classes string) error {
	var jar bytes.Buffer
	z := zip.NewWriter(&jar)
	entry, err := z.Create("META-INF/services/org.apache.kafka.connect." + kind)
	if err != nil {
		return err
	}
	if _, err := io.WriteString(entry, classes); err != nil {
		return err
	}
	if err := z.Close(); err != nil {
		return err
	}
	return os.WriteFile(file, jar.Bytes(), 0o644)
}

// telemetry is the cache's folder of OpenTelemetry's API.
func telemetry() fetch.Item {
	const version = "1.52.0"
	return fetch.Item{
		Name: "opentelemetry-api-" + version,
		Make: func(ctx context.Context, dir string) (string, error) {
			for _, artifact := range []string{"api", "context", "common"} {
				if err := fetch.Artifact(ctx, dir, "io.opentelemetry:opentelemetry-"+artifact+":"+version); err != nil {
					return "", err
				}
			}
			return "OpenTelemetry's API " + version, nil
		},
	}
}
