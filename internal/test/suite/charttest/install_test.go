package charttest

import (
	"strings"
	"testing"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kubetest"
)

// apiServer is a real API server whose default namespace enforces the restricted level.
type apiServer struct {
	*kubetest.Client
	t *testing.T
}

func startAPIServer(t *testing.T) apiServer {
	t.Helper()
	if !daemontest.Everything() {
		t.Skip("starts a Kubernetes API server: make test-all")
	}
	s := apiServer{kubetest.Start(t), t}
	s.kubectl("label", "namespace", "default", "pod-security.kubernetes.io/enforce=restricted")
	return s
}

func (s apiServer) helm(args ...string) {
	s.t.Helper()
	_, err := s.Helm("", append(args, "--no-hooks")...) // no controller would run the Job
	must(s.t, err)
}

func (s apiServer) kubectl(args ...string) string {
	s.t.Helper()
	out, err := s.Kubectl("", args...)
	must(s.t, err)
	return out
}

func (s apiServer) statefulSet(release string) object {
	list := s.kubectl("get", "statefulsets", "--output=json", "--selector=app.kubernetes.io/instance="+release)
	return decode[struct{ Items []object }](s.t, []byte(list)).Items[0]
}

type fields = map[string]any

// admitPod submits the first pod of a release, as the StatefulSet controller would.
func (s apiServer) admitPod(release string) error {
	set := s.statefulSet(release)
	name, pod := set.Metadata.Name+"-0", decode[struct{ Metadata, Spec fields }](s.t, set.Spec.Template)
	pod.Metadata["name"], pod.Spec["hostname"], pod.Spec["subdomain"] = name, name, set.Spec.ServiceName
	volumes, _ := pod.Spec["volumes"].([]any)
	pod.Spec["volumes"] = append(volumes, fields{"name": "data", "persistentVolumeClaim": fields{"claimName": "data-" + name}})
	text := encode(s.t, fields{"apiVersion": "v1", "kind": "Pod", "metadata": pod.Metadata, "spec": pod.Spec})
	_, err := s.Kubectl(text, "create", "--dry-run=server", "--filename=-")
	return err
}

// createClaim creates the first pod's claim, as the StatefulSet controller would.
func (s apiServer) createClaim(release string) {
	set := s.statefulSet(release)
	claim := decode[struct{ Metadata, Spec fields }](s.t, set.Spec.VolumeClaimTemplates[0])
	claim.Metadata["name"] = "data-" + set.Metadata.Name + "-0"
	text := encode(s.t, fields{"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": claim.Metadata, "spec": claim.Spec})
	_, err := s.Kubectl(text, "create", "--filename=-")
	must(s.t, err)
}

func TestInstall_PodsAreRestricted(t *testing.T) {
	s := startAPIServer(t)
	s.kubectl("create", "serviceaccount", "my-account")
	for release, flag := range map[string]string{
		"cdcd": minimal, "full": full, "123": existing,
		longRelease: "--set=replicaCount=1", strings.Replace(longRelease, "west", "east", 1): full,
	} {
		s.helm("install", release, chart, minimal, flag)
		s.helm("upgrade", release, chart, minimal, flag, "--set=image.tag=next")
		must(t, s.admitPod(release))
	}
	s.helm("upgrade", "cdcd", chart, minimal, "--set=securityContext.allowPrivilegeEscalation=true")
	wantError(t, s.admitPod("cdcd"), `violates PodSecurity "restricted`)

	for resource, want := range map[string]string{"secret/mysql": "yes", "secret/cdcd-auth": "no", "configmap/mysql": "no"} {
		out, err := s.Kubectl("", "auth", "can-i", "get", resource, "--as=system:serviceaccount:default:full-cdcd")
		if strings.TrimSpace(out) != want {
			t.Errorf("may the pod read %s: %q (%v), want %s", resource, out, err, want)
		}
	}
}

func TestUpgrade_KeepsSecretsAndMembers(t *testing.T) {
	s := startAPIServer(t)
	secrets := func() string {
		return s.kubectl("get", "secrets", "cdcd-auth", "cdcd-tls", "--output=jsonpath={.items[*].data}")
	}
	s.helm("install", "cdcd", chart, minimal, "--set=connectors.shop.name=shop")
	generated := secrets()
	if !strings.Contains(generated, "cluster-secret") || !strings.Contains(generated, "tls.key") {
		t.Fatal("the generated Secrets are incomplete")
	}
	helm := func(args ...string) {
		t.Helper()
		s.helm(args...)
		if secrets() != generated {
			t.Fatalf("helm %v changed the generated Secrets", args)
		}
	}

	helm("upgrade", "cdcd", chart, minimal)
	if got := s.kubectl("get", "secret/cdcd-connectors", "--output=jsonpath={.data}"); got != "" {
		t.Errorf("a removed connector remains: %s", got)
	}
	if got := s.kubectl("get", "statefulset/cdcd", "--output=jsonpath={.metadata.generation}"); got != "1" {
		t.Errorf("removing a connector changed the StatefulSet to generation %s", got)
	}
	helm("rollback", "cdcd")

	_, err := s.Helm("", "upgrade", "cdcd", chart, minimal, "--set=replicaCount=1")
	wantError(t, err, "cannot change replicaCount from 3 to 1")
	_, err = s.Helm("", "upgrade", "cdcd", chart, minimal, "--set=config.cluster.name=new")
	wantError(t, err, "cannot change config.cluster.name from default.cdcd to new")
	apply := func(values string) error { // without lookups, like Argo CD
		_, err := s.Kubectl(render(t, "cdcd", values).text, "apply", "--dry-run=server", "--filename=-")
		return err
	}
	must(t, apply("replicaCount: 3"))
	wantError(t, apply("replicaCount: 1"), "updates to statefulset spec")

	s.createClaim("cdcd")
	helm("uninstall", "cdcd")
	_, err = s.Helm("", "install", "cdcd", chart, minimal, "--set=replicaCount=1")
	wantError(t, err, "cannot change replicaCount from 3 to 1")
	helm("install", "cdcd", chart, minimal)

	s.kubectl("delete", "secret/cdcd-tls")
	s.helm("upgrade", "cdcd", chart, minimal)
	if secrets() == generated {
		t.Error("the deleted certificate was not replaced")
	}
}
