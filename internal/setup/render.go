package setup

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"cdcd/connector/property"
	"cdcd/internal/base/message"
)

// render returns the files, and the commands that start the connector.
func (p *plan) render(ctx context.Context) (files []file, next []string, err error) {
	refs, files, err := p.renderSecrets()
	if err != nil {
		return nil, nil, err
	}
	paragraphs := p.chooseSettings(refs)
	if p.req.Image != "" {
		values, next := p.renderValues(paragraphs, refs.kafka, files)
		return append(files, values), next, nil
	}
	path := filepath.Join(p.node.Connectors.Directory, p.name)
	connector := file{path: path + ".yaml", text: "name: " + quoteYAML(p.name) + "\nconfig:\n" + formatYAML("  ", paragraphs...)}
	if !p.node.Connectors.Reader().All {
		connector = file{path: path + ".json", text: formatJSON(p.name, paragraphs)}
	}
	flag := ""
	if filepath.Dir(p.node.path) != "." {
		flag = " --config " + message.ShellWord(p.node.path)
	}
	switch {
	case p.node.existing == nil:
		config, err := p.renderNode(ctx)
		return append(files, config, connector), []string{"cdcd run" + flag}, err
	case p.node.Connectors.Watch:
		next = []string{"cdcd status --watch" + flag + " # a running node adds the connector within seconds"}
	default:
		next = []string{"cdcd connectors apply " + message.ShellWord(connector.path) + flag + " # or start the node"}
	}
	return append(files, connector), next, nil
}

var localReference = regexp.MustCompile(`\$\{(env|file|dir|directory):`)

// renderSecrets returns a file for each secret, and the references that replace them.
func (p *plan) renderSecrets() (refs secrets, files []file, err error) {
	dir, err := filepath.Abs(p.req.Dir)
	store := func(extension, variable, value string) string {
		if value == "" {
			return ""
		}
		files = append(files, file{path: filepath.Join(p.req.Dir, p.name+extension), text: value, secret: true, variable: variable})
		if p.req.Image != "" {
			return "${env:" + variable + "}"
		}
		if strings.ContainsAny(dir, ":}") {
			err = errors.New("a ${file:…} reference cannot name a directory with : or }; choose another --dir")
		}
		return "${file:" + filepath.Join(dir, p.name+extension) + "}"
	}
	refs.password = p.req.Password
	if !reference.MatchString(refs.password) || (p.req.Image != "" && localReference.MatchString(refs.password)) {
		refs.password = store(".mysql.secret", "MYSQL_PASSWORD", p.password)
	}
	refs.registry = store(".registry.secret", "REGISTRY_LOGIN", p.registry.login)
	refs.kafka = maps.Clone(p.req.Kafka)
	for _, s := range listSettings(p.req.Kafka) { // unlike cdcd.yaml, the chart's values belong in version control
		if p.req.Image != "" && len(property.HasLiteralSecrets(property.Map{"producer.override." + s.name: s.value})) > 0 {
			refs.kafka[s.name] = store("."+s.name+".secret", "KAFKA_"+strings.ToUpper(strings.ReplaceAll(s.name, ".", "_")), s.value)
		}
	}
	return refs, files, err
}

const nodeTemplate = `# A single cdcd node. docs/reference/configuration.md describes every key.
node:
  id: n1
  # Positions, the binlog archive and its key. Keep this directory.
  data: data
http:
  # The status page (/ui), metrics and the REST API.
  listen: %s
  # Required for changes. Commands read it from this file.
  token: %q
cluster:
  # Identifies this deployment in Kafka; never change it.
  name: %s
  listen: %s
kafka:
%sconnectors:
  directory: connectors.d
  # YAML and properties files are read as well as JSON.
  formats: all
  # Added, edited and removed files apply without a restart.
  watch: true
`

func (p *plan) renderNode(ctx context.Context) (file, error) {
	http, err1 := findFreeAddress(ctx, 8083)
	peer, err2 := findFreeAddress(ctx, 7083)
	text := fmt.Sprintf(nodeTemplate, http, rand.Text(), p.node.Cluster.Name, peer, formatYAML("  ", listSettings(p.req.Kafka)))
	return file{path: p.node.path, text: text, secret: true}, errors.Join(err1, err2)
}

const valuesTemplate = `# Values for the chart in deploy/helm/cdcd; see docs/guides/kubernetes.md.
image:
  repository: %s
  tag: %s
# Choose before the installation: 3 nodes fail over, but their archive needs a bucket and a key.
replicaCount: 1
# Runs "cdcd check" before each installation or upgrade.
check: {enabled: true}
config:
  cluster:
    # Identifies this deployment in Kafka; never change it.
    name: %s
  kafka:
%s%sconnectors:
  %s:
%s`

func (p *plan) renderValues(paragraphs [][]setting, kafka map[string]string, secretFiles []file) (values file, next []string) {
	var envFrom string
	if len(secretFiles) > 0 {
		name := "cdcd-" + strings.ToLower(strings.ReplaceAll(p.name, "_", "-")) + "-login"
		envFrom, next = "envFrom:\n  - secretRef: {name: "+name+"}\n", []string{"kubectl create secret generic " + name}
		for _, f := range secretFiles {
			next[0] += " " + message.ShellWord("--from-file="+f.variable+"="+f.path)
		}
	}
	start := strings.LastIndexByte(p.req.Image, '/') + 1 // an earlier colon precedes a port
	name, tag, _ := strings.Cut(p.req.Image[start:], ":")
	values = file{path: filepath.Join(p.req.Dir, "values.yaml"), text: fmt.Sprintf(valuesTemplate,
		quoteYAML(p.req.Image[:start]+name), quoteYAML(tag), p.node.Cluster.Name, formatYAML("    ", listSettings(kafka)), envFrom, quoteYAML(p.name), formatYAML("    ", paragraphs...))}
	return values, append(next, "helm install cdcd deploy/helm/cdcd -f "+message.ShellWord(values.path)+" --wait")
}

// formatJSON returns the connector for a node that reads only JSON, which has no comments.
func formatJSON(name string, paragraphs [][]setting) string {
	text, _ := json.MarshalIndent(map[string]any{"name": name, "config": toProperties(paragraphs)}, "", "  ") // strings cannot fail
	return string(text) + "\n"
}

func toProperties(paragraphs [][]setting) map[string]string {
	props := map[string]string{}
	for _, s := range slices.Concat(paragraphs...) {
		props[s.name] = s.value
	}
	return props
}

func formatYAML(indent string, paragraphs ...[]setting) string {
	var text strings.Builder
	for i, paragraph := range paragraphs {
		if i > 0 {
			text.WriteString("\n")
		}
		for _, s := range paragraph {
			if s.comment != "" {
				text.WriteString(indent + "# " + s.comment + "\n")
			}
			text.WriteString(indent + quoteYAML(s.name) + ": " + quoteYAML(s.value) + "\n")
		}
	}
	return text.String()
}

var (
	plainYAML   = regexp.MustCompile(`^[A-Za-z][\w.-]*$`)
	yamlKeyword = regexp.MustCompile(`^(?i:y|n|yes|no|on|off|true|false|null)$`) // Helm reads YAML 1.1
)

// quoteYAML formats a string. It prefers single quotes, in which a regular expression needs no escapes.
func quoteYAML(s string) string {
	switch {
	case plainYAML.MatchString(s) && !yamlKeyword.MatchString(s):
		return s
	case strings.ContainsFunc(s, func(r rune) bool { return !strconv.IsPrint(r) }):
		return strconv.Quote(s)
	}
	return "'" + strings.ReplaceAll(s, "'", "''") + "'"
}
