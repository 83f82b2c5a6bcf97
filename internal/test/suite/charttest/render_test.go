package charttest

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/zap"

	"cdcd/connector/configfile"
	"cdcd/daemon"
	"cdcd/internal/test/env/kubetest"
)

func TestManifests_Valid(t *testing.T) {
	const always = "Secret Service StatefulSet"
	for _, test := range []struct{ release, flag, kinds string }{
		{"default", minimal, "PodDisruptionBudget ServiceAccount"},
		{longRelease, "--set=replicaCount=1,affinity=null", "ServiceAccount"},
		{"existing", existing, "PodDisruptionBudget"},
		{"full", full, "Certificate ConfigMap Ingress Job NetworkPolicy PrometheusRule PodDisruptionBudget Role RoleBinding ServiceAccount ServiceMonitor"},
	} {
		t.Run(test.release, func(t *testing.T) {
			t.Parallel()
			c, m := kubetest.NewClient(t), render(t, test.release, "", test.flag)
			_, err := c.Helm("", "lint", "--strict", chart, minimal, test.flag)
			must(t, err)
			out, err := c.Kubeconform(m.text)
			must(t, err)
			if want := fmt.Sprintf("Valid: %d, Invalid: 0, Errors: 0, Skipped: 0", len(m.objects)); !strings.Contains(out, want) {
				t.Errorf("kubeconform printed %q, want %q", out, want)
			}
			var kinds []string
			for _, o := range m.objects {
				kinds = append(kinds, o.Kind)
			}
			slices.Sort(kinds)
			if diff := cmp.Diff(slices.Sorted(strings.FieldsSeq(always+" "+test.kinds)), slices.Compact(kinds)); diff != "" {
				t.Errorf("kinds (-want +got):\n%s", diff)
			}
			set := m.statefulSet()
			if len(set.Metadata.Name) > 52 {
				t.Errorf("the name %s is too long for the pods' revision label", set.Metadata.Name)
			}
			if peers := m.find("Service", set.Spec.ServiceName).Spec; set.Spec.PodManagementPolicy != "Parallel" || peers.ClusterIP != "None" || !peers.PublishNotReadyAddresses {
				t.Error("the first start needs parallel pods, and DNS names for pods that are not ready")
			}
		})
	}
}

func TestKubeconform_FindsMistakes(t *testing.T) {
	t.Parallel()
	mistakes := []string{"imagePullPolicy", "pullPolicy", "dnsNames", "hostNames", "targetLabel", "toLabel", "PodDisruptionBudget", "PodBudget"}
	_, err := kubetest.NewClient(t).Kubeconform(strings.NewReplacer(mistakes...).Replace(render(t, "cdcd", "", full).text))
	wantError(t, err, "Invalid: 4, Errors: 1")
}

func TestValues_Refused(t *testing.T) {
	t.Parallel()
	c := kubetest.NewClient(t)
	for values, want := range map[string]string{
		"replicaCount: 2":                             "/replicaCount",
		"ingress: {enabled: true}":                    "ingress.hosts is required",
		"replicas: 1":                                 "'replicas' not allowed",
		"image: {tag: 1.10}":                          "/image/tag",
		"image: {repository: ''}":                     "image.repository is required",
		"config: {kafka: {bootstrap.servers: ''}}":    "config.kafka needs bootstrap.servers",
		"config: {cluster: {peers: {}}}":              "'peers' not allowed",
		"config: {verify: {directory: /tmp}}":         "'directory' not allowed",
		"config: {verify: {megabytes: 0}}":            "/config/verify/megabytes",
		"image: {repository: 'r/c:1'}":                "/image/repository",
		"serviceMonitor: {interval: '30'}":            "/serviceMonitor/interval",
		"clusterDomain: 'a: b'":                       "/clusterDomain",
		"fullnameOverride: 'no'":                      "/fullnameOverride",
		"connectors: {a/b: {}}":                       "a/b",
		"connectors: {a: {database: {port: 1}}}":      "/connectors/a/database",
		"connectors: {a: {max: 9223372036854775807}}": "/connectors/a/max",
		"contracts: {a.yaml: {topic: a}}":             "/contracts/a.yaml",
		"resources: {limits: {memory: 512m}}":         "/resources/limits/memory",
		"connectors: {a: {}}":                         "existingConfigMap replaces connectors",
		"serviceAccount: {name: ''}":                  "serviceAccount.name is required",
		"tls: {certManager: {enabled: true}}":         "set only one of",

		"tls: {existingSecret: '', certManager: {enabled: true}}": "issuerRef.name is required",
	} {
		_, err := c.Helm(values, "template", chart, minimal, existing, "--values=-")
		wantError(t, err, want)
	}
}

// loadConfig validates the rendered files as the first pod would, and returns its only connector.
func loadConfig(t *testing.T, m manifests) (daemon.Config, map[string]string) {
	t.Helper()
	dir := t.TempDir()
	writeFiles(t, dir, m.secret("-config"))
	writeFiles(t, filepath.Join(dir, "connectors.d"), m.secret("-connectors"))
	for _, variable := range m.environment("cdcd-0") {
		if name, value, _ := strings.Cut(variable, "="); value != "" { // the caller sets those from Secrets
			t.Setenv(name, value)
		}
	}
	path := filepath.Join(dir, "cdcd.yaml")
	cfg, err := daemon.LoadConfig(path)
	must(t, err)
	files, err := configfile.Reader{All: true}.Folder(cfg.Connectors.Directory, path)
	must(t, err)
	if len(files.Connectors) != 1 || len(files.PassedOver) > 0 {
		t.Fatalf("got %+v, want one connector and no skipped file", files)
	}
	must(t, files.Connectors[0].Err)
	_, err = daemon.NewSettings(cfg, files.Connectors, zap.NewNop())
	must(t, err)
	return cfg, files.Connectors[0].Config
}

func TestConfig_KeepsValues(t *testing.T) {
	m := render(t, "cdcd", "connectors: {removed: null}", full, "--namespace=data")
	cfg, shop := loadConfig(t, m)
	for _, pair := range [][2]string{
		{cfg.Node.ID, "cdcd-0"},
		{cfg.Cluster.Name, "007"},
		{cfg.Cluster.Peers["cdcd-2"], "cdcd-2.cdcd-headless.data.svc.k8s.example:7083"},
		{cfg.HTTP.Users["shift"].Role, "operate"},
		{cfg.Kafka["bootstrap.servers"], "a.example:9092,b.example:9092"},
		{cfg.Kafka["connections.max.idle.ms"], "54000000"},
		{cfg.Kafka["sasl.jaas.config"], `org.apache.kafka.common.security.plain.PlainLoginModule required username="cdcd" password="literal-password:  #{{ é }}";`},
		{cfg.Worker["debezium.version"], "3.7"},
		{shop["database.server.id"], "4000000000"},
		{shop["database.password"], `literal-password<&"\{{ é }}`},
		{shop["include.schema.changes"], "false"},
		{os.Getenv("GOMEMLIMIT"), fmt.Sprint(2 << 30)},
	} {
		if pair[0] != pair[1] {
			t.Errorf("got %q, want %q", pair[0], pair[1])
		}
	}
	if strings.Contains(m.text, "literal-password") {
		t.Error("a password appears outside the data of a Secret")
	}
}

// Each sample of the guide extends the earlier ones.
func TestGuide_ValuesLoad(t *testing.T) {
	guide, err := os.ReadFile("../../../../docs/guides/kubernetes.md")
	must(t, err)
	var flags []string
	for _, sample := range regexp.MustCompile("(?s)```yaml(.*?)```").FindAllStringSubmatch(string(guide), -1) {
		dir := t.TempDir()
		writeFiles(t, dir, map[string]string{"values.yaml": sample[1]})
		flags = append(flags, "--values", filepath.Join(dir, "values.yaml"))
	}
	t.Setenv("MYSQL_PASSWORD", "secret")
	t.Setenv("ARCHIVE_KEYS", strings.Repeat("A", 43)+"=")
	m := render(t, "cdcd", "", flags...)
	if out, err := runCheck(t, m); err != nil {
		t.Errorf("the hook fails: %s", out)
	}
	if _, shop := loadConfig(t, m); shop["cdcd.contracts"] == "" {
		t.Error("the connector has no contract")
	}
}

func TestPods_RestartOnlyForConfig(t *testing.T) {
	t.Parallel()
	before := render(t, "cdcd", "", full).statefulSet().Spec.Template
	for values, want := range map[string]bool{
		"{connectors: {shop: {topic.prefix: new}, added: {}}, contracts: {added.yaml: text}}": false,
		"config: {kafka: {client.id: new}}":                                                   true,
	} {
		if got := !bytes.Equal(before, render(t, "cdcd", values, full).statefulSet().Spec.Template); got != want {
			t.Errorf("%s: the pods restart: %t, want %t", values, got, want)
		}
	}
}

func TestWorkDirectory_HasItsOwnVolume(t *testing.T) {
	for _, test := range []struct {
		values, sizeLimit string
		megabytes         int64
	}{
		{"{}", "11256M", 0},
		{"config: {verify: {megabytes: 2000000}}", "2200256M", 2_000_000},
		{"verifyVolume: {emptyDir: {sizeLimit: 20G}}", "20G", 0},
		{"verifyVolume: {ephemeral: {volumeClaimTemplate: {spec: {}}}}", "", 0},
	} {
		m := render(t, "cdcd", test.values, full)
		if cfg, _ := loadConfig(t, m); cfg.Verify.Megabytes != test.megabytes {
			t.Errorf("%s: verify.megabytes is %d", test.values, cfg.Verify.Megabytes)
		}
		if test.megabytes == 0 && strings.Contains(m.secret("-config")["cdcd.yaml"], "verify:") {
			t.Errorf("%s: cdcd.yaml has the section verify, which release 0.3 rejects", test.values)
		}
		var limits []string
		spec := m.podSpec()
		for _, mount := range spec.Containers[0].VolumeMounts {
			for _, v := range spec.Volumes {
				if v.Name == mount.Name && mount.MountPath == filepath.Dir(os.Getenv("CDCD_VERIFY_DIRECTORY")) {
					limits = append(limits, v.EmptyDir.SizeLimit)
				}
			}
		}
		if !slices.Equal(limits, []string{test.sizeLimit}) {
			t.Errorf("%s: the directory's volumes have the limits %q, want %q", test.values, limits, test.sizeLimit)
		}
	}
}

func TestReadiness_WaitsForDNSCaches(t *testing.T) {
	t.Parallel()
	for values, want := range map[string]int{
		"replicaCount: 3": 30,
		"replicaCount: 1": 0,
		"{replicaCount: 3, readinessProbe: {initialDelaySeconds: 0}}": 0,
	} {
		if got := render(t, "cdcd", values, existing).podSpec().Containers[0].ReadinessProbe.InitialDelaySeconds; got != want {
			t.Errorf("%s: the delay is %d s, want %d", values, got, want)
		}
	}
}

func TestExistingSecrets_RenderIsRepeatable(t *testing.T) {
	t.Parallel()
	if diff := cmp.Diff(render(t, "cdcd", "", existing).text, render(t, "cdcd", "", existing).text); diff != "" {
		t.Error(diff)
	}
}

func TestImage_DefaultsToThisRelease(t *testing.T) {
	t.Parallel()
	release, _, _ := strings.Cut(daemon.Version(), "+")
	if got := render(t, "cdcd", "", existing).podSpec().Containers[0].Image; got != "registry.example/cdcd:"+release {
		t.Errorf("the image is %s; set the versions in Chart.yaml to %s", got, release)
	}
}

func TestMemoryLimit_EnvReplacesIt(t *testing.T) {
	t.Parallel()
	env := strings.Join(render(t, "cdcd", "env: [{name: GOMEMLIMIT, value: 1GiB}]", full).environment("cdcd-0"), " ")
	if strings.Count(env, "GOMEMLIMIT=") != 1 || !strings.Contains(env, "GOMEMLIMIT=1GiB") {
		t.Errorf("got %s, want only the given limit", env)
	}
}

func TestCertificate_MountedAndNamesEveryNode(t *testing.T) {
	t.Parallel()
	m := render(t, "cdcd", "", full)
	certificate := m.find("Certificate", "").Spec
	for _, node := range []string{"cdcd-0", "cdcd-1", "cdcd-2"} {
		if !slices.Contains(certificate.DNSNames, node) {
			t.Errorf("%v lacks %s", certificate.DNSNames, node)
		}
	}
	if got := m.podSpec().secretName("tls"); got != certificate.SecretName {
		t.Errorf("the pods mount %q, want %q", got, certificate.SecretName)
	}
}

func TestServiceMonitor_ScrapesEachPodOnce(t *testing.T) {
	t.Parallel()
	m := render(t, "orders", "", full, "--namespace=data")
	monitor := m.find("ServiceMonitor", "").Spec
	services := slices.DeleteFunc(m.objects, func(o object) bool { return o.Kind != "Service" })
	for label, value := range monitor.Selector.MatchLabels {
		services = slices.DeleteFunc(services, func(o object) bool { return o.Metadata.Labels[label] != value })
	}
	if len(services) != 1 || services[0].Spec.Ports[0].Name != monitor.Endpoints[0].Port {
		t.Errorf("selected %+v, want one Service with the port %s", services, monitor.Endpoints[0].Port)
	}
	if job := monitor.Endpoints[0].Relabelings[0]; job.TargetLabel != "job" || job.Replacement != "cdcd/data/orders-cdcd" {
		t.Errorf("got %+v, want a unique job that starts with cdcd", job)
	}
}
