package kubetest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"cdcd/internal/test/env/daemontest"
)

// Client runs command-line tools with a private home directory and kubeconfig. Its methods take
// the standard input and return the standard output. An error includes all output.
type Client struct {
	t       testing.TB
	home    string
	address string // the API server's host:port
}

// NewClient returns a client without a server: its kubeconfig names a closed loopback port.
func NewClient(t testing.TB) *Client {
	t.Helper()
	c := &Client{t: t, home: t.TempDir(), address: daemontest.Address(t)}
	c.writeKubeconfig("", "")
	return c
}

func (c *Client) writeKubeconfig(ca, token string) {
	c.writeFile("kubeconfig", fmt.Appendf(nil, `apiVersion: v1
kind: Config
current-context: test
contexts: [{name: test, context: {cluster: test, user: test}}]
clusters: [{name: test, cluster: {server: "https://%s", certificate-authority: %q}}]
users: [{name: test, user: {token: %q}}]
`, c.address, ca, token))
}

func (c *Client) writeFile(name string, data []byte) {
	must(c.t, os.WriteFile(filepath.Join(c.home, name), data, 0o600))
}

// Helm runs helm.
func (c *Client) Helm(input string, args ...string) (string, error) {
	return c.run(input, condaProgram(c.t, helmItem(), "helm"), args...)
}

// Kubectl runs kubectl.
func (c *Client) Kubectl(input string, args ...string) (string, error) {
	return c.run(input, condaProgram(c.t, serverItem(), "kubectl"), args...)
}

// Kubeconform validates manifests with local schemas. A kind without a schema is an error.
func (c *Client) Kubeconform(manifests string) (string, error) {
	return c.run(manifests, filepath.Join(itemDir(c.t, kubeconformItem()), "kubeconform"),
		"-strict", "-summary", "-n", "1", "-schema-location", filepath.Join(itemDir(c.t, schemasItem()), schemaFiles))
}

func (c *Client) run(input, program string, args ...string) (string, error) {
	var stderr strings.Builder
	cmd := c.command(program, args...)
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s %s: %w\n%s%s", filepath.Base(program), args[0], err, out, &stderr)
	}
	return string(out), err
}

func (c *Client) command(program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(c.t.Context(), program, args...)
	cmd.Env = []string{"HOME=" + c.home, "KUBECONFIG=" + filepath.Join(c.home, "kubeconfig")}
	return cmd
}
