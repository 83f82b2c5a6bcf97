package kubetest

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"

	"github.com/goccy/go-yaml"

	"cdcd/internal/test/env/fetch"
)

// schemaSource is a file of a Go module that defines Kubernetes resources.
type schemaSource struct {
	module, file string
	convert      func(dir string, text []byte) error
}

// schemasItem is a directory with a JSON schema for each kind, and the custom resource
// definitions in its subdirectory crds.
func schemasItem() fetch.Item {
	sources := []schemaSource{
		{"k8s.io/kubernetes@v" + kubernetesVersion, "api/openapi-spec/swagger.json", convertOpenAPI},
		{"github.com/cert-manager/cert-manager@v1.19.1", "deploy/crds/cert-manager.io_certificates.yaml", convertCRD},
		{"github.com/prometheus-operator/prometheus-operator@v0.86.1", "example/prometheus-operator-crd/monitoring.coreos.com_servicemonitors.yaml", convertCRD},
		{"github.com/prometheus-operator/prometheus-operator@v0.86.1", "example/prometheus-operator-crd/monitoring.coreos.com_prometheusrules.yaml", convertCRD},
	}
	var files []string
	for _, s := range sources {
		files = append(files, path.Join(s.module, s.file))
	}
	return fetch.Item{Name: "kubernetes-schemas", Recipe: strings.Join(files, " "), Make: func(ctx context.Context, dir string) (string, error) {
		for _, s := range sources {
			if err := s.writeSchemas(ctx, dir); err != nil {
				return "", fmt.Errorf("%s: %w", s.module, err)
			}
		}
		return "schemas of Kubernetes " + kubernetesVersion, nil
	}}
}

func (s schemaSource) writeSchemas(ctx context.Context, dir string) error {
	module, err := fetch.GoModule(ctx, s.module)
	if err != nil {
		return err
	}
	text, err := os.ReadFile(filepath.Join(module, s.file))
	if err != nil {
		return err
	}
	return s.convert(dir, text)
}

type schema = map[string]any

func convertOpenAPI(dir string, text []byte) error {
	var api struct{ Definitions map[string]schema }
	if err := json.Unmarshal(text, &api); err != nil {
		return err
	}
	// OpenAPI 2 has no union types, and declares these two as strings.
	api.Definitions["io.k8s.apimachinery.pkg.util.intstr.IntOrString"] = schema{"type": []string{"string", "integer"}}
	api.Definitions["io.k8s.apimachinery.pkg.api.resource.Quantity"] = schema{"type": []string{"string", "number"}}
	for name, definition := range api.Definitions {
		kinds, _ := definition["x-kubernetes-group-version-kind"].([]any)
		if len(kinds) != 1 {
			continue // not a resource
		}
		used := map[string]schema{}
		root := schema{"$ref": "#/definitions/" + name, "definitions": used}
		makeStrict(root, api.Definitions, used)
		k, _ := kinds[0].(schema)
		if err := writeSchema(dir, fmt.Sprint(k["kind"]), fmt.Sprint(k["group"]), fmt.Sprint(k["version"]), root); err != nil {
			return err
		}
	}
	return nil
}

func convertCRD(dir string, text []byte) error {
	var crd struct {
		Spec struct {
			Group    string
			Names    struct{ Kind string }
			Versions []struct {
				Name   string
				Schema map[string]schema
			}
		}
	}
	if err := yaml.Unmarshal(text, &crd); err != nil {
		return err
	}
	for _, version := range crd.Spec.Versions {
		root := version.Schema["openAPIV3Schema"]
		makeStrict(root, nil, nil)
		if err := writeSchema(dir, crd.Spec.Names.Kind, crd.Spec.Group, version.Name, root); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(filepath.Join(dir, "crds"), 0o755); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "crds", crd.Spec.Names.Kind+".yaml"), text, 0o644)
}

// makeStrict makes a schema reject unknown fields, which kubeconform -strict expects of its
// schemas. It also copies the referenced definitions from all to used.
func makeStrict(value any, all, used map[string]schema) {
	s, ok := value.(schema)
	if !ok {
		return
	}
	if ref, ok := s["$ref"].(string); ok && used[path.Base(ref)] == nil {
		name := path.Base(ref)
		used[name] = all[name]
		makeStrict(all[name], all, used)
	}
	properties, ok := s["properties"].(schema)
	if ok && s["additionalProperties"] == nil {
		s["additionalProperties"] = false
	}
	for _, property := range properties {
		makeStrict(property, all, used)
	}
	makeStrict(s["items"], all, used)
	makeStrict(s["additionalProperties"], all, used)
}

// schemaFiles is kubeconform's template for the file names of writeSchema.
const schemaFiles = "{{.ResourceKind}}{{.KindSuffix}}.json"

func writeSchema(dir, kind, group, version string, s schema) error {
	if prefix, _, _ := strings.Cut(group, "."); prefix != "" {
		version = prefix + "-" + version
	}
	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, strings.ToLower(kind)+"-"+version+".json"), text, 0o644)
}
