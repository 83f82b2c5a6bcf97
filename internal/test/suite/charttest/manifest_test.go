package charttest

import (
	"encoding/base64"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"

	"cdcd/internal/test/env/kubetest"
	"cdcd/internal/test/env/mysqltest"
)

func TestMain(m *testing.M) { mysqltest.Wrap(m).Run() }

const (
	chart    = "../../../../deploy/helm/cdcd"
	minimal  = "--values=testdata/minimal.yaml"
	full     = "--values=testdata/full.yaml"
	existing = "--values=testdata/existing.yaml"

	// longRelease has the maximum length, and is not a valid name for a Service.
	longRelease = "1.change-data-capture-for-the-orders-database-in-west"
)

// object holds the fields of Kubernetes objects that the tests read.
type object struct {
	Kind     string
	Metadata metadata
	Data     map[string]string
	Spec     struct {
		Replicas                         int
		ServiceName, PodManagementPolicy string
		Template                         json.RawMessage
		VolumeClaimTemplates             []json.RawMessage

		ClusterIP                string
		PublishNotReadyAddresses bool
		Ports                    []struct{ Name string }

		Selector  struct{ MatchLabels map[string]string }
		Endpoints []struct {
			Port          string
			Authorization struct{ Credentials struct{ Name, Key string } }
			Relabelings   []struct{ TargetLabel, Replacement string }
		}

		SecretName string
		DNSNames   []string

		Groups any
	}
}

type metadata struct {
	Name, Namespace     string
	Labels, Annotations map[string]string
}

type podSpec struct {
	Containers []struct {
		Image string
		Args  []string
		Env   []struct {
			Name, Value string
			ValueFrom   struct{ FieldRef struct{ FieldPath string } }
		}
		Ports []struct {
			Name          string
			ContainerPort int
		}
		VolumeMounts                                []struct{ Name, MountPath, SubPath string }
		StartupProbe, LivenessProbe, ReadinessProbe probe
	}
	Volumes []struct {
		Name     string
		Secret   struct{ SecretName string }
		EmptyDir struct{ SizeLimit string }
	}
	SecurityContext               struct{ RunAsUser, RunAsGroup, FSGroup uint32 }
	TerminationGracePeriodSeconds int
}

// secretName returns the Secret of a volume, or "" for another kind of volume.
func (s podSpec) secretName(volume string) string {
	for _, v := range s.Volumes {
		if v.Name == volume {
			return v.Secret.SecretName
		}
	}
	return ""
}

type probe struct {
	HTTPGet             struct{ Path, Port, Scheme string }
	InitialDelaySeconds int
}

// manifests is the output of helm template.
type manifests struct {
	t       *testing.T
	text    string
	objects []object
}

// render renders the chart with the minimal values, then the flags, then the given values.
func render(t *testing.T, release, values string, flags ...string) manifests {
	t.Helper()
	text, err := kubetest.NewClient(t).Helm(values, slices.Concat([]string{"template", release, chart, minimal}, flags, []string{"--values=-"})...)
	must(t, err)
	m := manifests{t: t, text: text}
	for document := range strings.SplitSeq(text, "\n---\n") {
		converted, err := yaml.YAMLToJSON([]byte(document))
		must(t, err)
		m.objects = append(m.objects, decode[object](t, converted))
	}
	return m
}

// find returns the first object of a kind whose name ends with suffix.
func (m manifests) find(kind, suffix string) object {
	m.t.Helper()
	i := slices.IndexFunc(m.objects, func(o object) bool { return o.Kind == kind && strings.HasSuffix(o.Metadata.Name, suffix) })
	if i < 0 {
		m.t.Fatalf("the chart renders no %s *%s", kind, suffix)
	}
	return m.objects[i]
}

func (m manifests) statefulSet() object { return m.find("StatefulSet", "") }

func (m manifests) podSpec() podSpec {
	return decode[struct{ Spec podSpec }](m.t, m.statefulSet().Spec.Template).Spec
}

// secret returns the decoded data of a Secret.
func (m manifests) secret(suffix string) map[string]string {
	files := map[string]string{}
	for key, value := range m.find("Secret", suffix).Data {
		text, err := base64.StdEncoding.DecodeString(value)
		must(m.t, err)
		files[key] = string(text)
	}
	return files
}

// environment returns a pod's variables as NAME=value.
func (m manifests) environment(pod string) (env []string) {
	for _, e := range m.podSpec().Containers[0].Env {
		if e.ValueFrom.FieldRef.FieldPath == "metadata.name" {
			e.Value = pod
		}
		env = append(env, e.Name+"="+e.Value)
	}
	return env
}

func decode[T any](t *testing.T, text []byte) (value T) {
	t.Helper()
	must(t, json.Unmarshal(text, &value))
	return value
}

func encode(t *testing.T, value any) string {
	t.Helper()
	text, err := json.Marshal(value)
	must(t, err)
	return string(text)
}

func writeFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	must(t, os.MkdirAll(dir, 0o755))
	for name, text := range files {
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got error %v, want one with %q", err, text)
	}
}
