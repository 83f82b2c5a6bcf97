package charttest

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"cdcd/internal/test/env/daemontest"
)

// runCheck runs the hook's command on its volumes, which must all come from earlier hooks.
func runCheck(t *testing.T, m manifests) (string, error) {
	t.Helper()
	job, root := m.find("Job", "-check"), t.TempDir()
	pod := decode[struct{ Spec podSpec }](t, job.Spec.Template).Spec
	container := pod.Containers[0]
	for _, mount := range container.VolumeMounts {
		var files map[string]string
		if name := pod.secretName(mount.Name); name != "" {
			if a := m.find("Secret", name).Metadata.Annotations; a["helm.sh/hook"] != job.Metadata.Annotations["helm.sh/hook"] || a["helm.sh/hook-weight"] != "-1" {
				t.Fatalf("the Secret %s is missing or outdated when the hook runs", name)
			}
			files = m.secret(name)
		}
		writeFiles(t, filepath.Join(root, strings.TrimSuffix(mount.MountPath, mount.SubPath)), files)
	}
	binary, err := daemontest.Binary()
	must(t, err)
	cmd := exec.CommandContext(t.Context(), binary)
	for _, arg := range container.Args {
		if filepath.IsAbs(arg) {
			arg = root + arg
		}
		cmd.Args = append(cmd.Args, arg)
	}
	for _, e := range container.Env {
		cmd.Env = append(cmd.Env, e.Name+"="+e.Value)
	}
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func TestCheckHook(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ flag, values, failure string }{
		{minimal, "", ""},
		{existing, "", ""},
		{full, "{replicaCount: 1, connectors: {shop: {cdcd.archive.enabled: true, database.password: '${secrets:mysql:password}'}}}", ""},
		{full, "{config: {kafka: {ssl.truststore.location: /etc/kafka/ca}}, connectors: {shop: {database.ssl.mode: verify_ca, database.ssl.truststore: /etc/kafka/ca}}}", ""},
		{full, "connectors: {shop: {cdcd.contract.files: /etc/kafka/on-a-volume.yaml}}", ""},
		{full, "connectors: {shop: {table.inculde.list: shop.orders}}", "did you mean table.include.list"},
		{full, "connectors: {shop: {cdcd.contract.files: missing.yaml}}", "missing.yaml"},
		{full, "config: {kafka: {security.protocl: SSL}}", "security.protocl is an unknown property"},
		{full, "connectors: {shop: {cdcd.archive.enabled: true}}", "store.url: is required in a cluster"},
	} {
		out, err := runCheck(t, render(t, "cdcd", c.values, c.flag, "--set=check.enabled=true"))
		if (err != nil) != (c.failure != "") || !strings.Contains(out, c.failure) || strings.Contains(out, "literal-password") {
			t.Errorf("%s %s: got %v, want the failure %q\n%s", c.flag, c.values, err, c.failure, out)
		}
	}
	if strings.Contains(render(t, "cdcd", "", existing).text, "helm.sh/hook") {
		t.Error("the check runs by default")
	}
}
