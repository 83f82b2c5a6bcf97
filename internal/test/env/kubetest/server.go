package kubetest

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"net"
	"path/filepath"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/machine"
)

// Start runs an API server on the loopback address until the test ends, and returns a client
// for its administrator. The server knows the kinds Certificate, PrometheusRule and ServiceMonitor.
func Start(t testing.TB) *Client {
	t.Helper()
	c := NewClient(t)
	etcd, peer := "http://"+daemontest.Address(t), "http://"+daemontest.Address(t)
	c.startServer("etcd", "--listen-client-urls="+etcd, "--advertise-client-urls="+etcd,
		"--listen-peer-urls="+peer, "--initial-advertise-peer-urls="+peer, "--initial-cluster=default="+peer)

	key, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, err)
	c.writeFile("accounts.key", pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}))
	token := rand.Text()
	c.writeFile("tokens.csv", []byte(token+",admin,1,system:masters\n"))
	c.writeKubeconfig("certs/apiserver.crt", token)
	host, port, err := net.SplitHostPort(c.address)
	must(t, err)
	server := c.startServer("kube-apiserver", "--etcd-servers="+etcd,
		"--bind-address="+host, "--advertise-address="+host, "--secure-port="+port, "--cert-dir=certs",
		"--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/24",
		"--token-auth-file=tokens.csv", "--authorization-mode=RBAC", "--service-account-issuer=https://"+c.address,
		"--service-account-key-file=accounts.key", "--service-account-signing-key-file=accounts.key")
	daemontest.Until(t, time.Minute, "the API server is ready", server.Done(), func() bool {
		_, err := c.Kubectl("", "get", "--raw", "/readyz")
		return err == nil
	})

	crds := filepath.Join(itemDir(t, schemasItem()), "crds")
	_, err = c.Kubectl("", "create", "-f", crds)
	must(t, err)
	daemontest.Until(t, time.Minute, "the custom resources are served", server.Done(), func() bool {
		_, err := c.Kubectl("", "get", "certificates,prometheusrules,servicemonitors")
		return err == nil
	})
	return c
}

func (c *Client) startServer(name string, args ...string) *machine.Process {
	cmd, log := c.command(condaProgram(c.t, serverItem(), name), args...), filepath.Join(c.home, name+".log")
	cmd.Dir = c.home
	process, err := machine.StartLogged(cmd, log)
	must(c.t, err)
	c.t.Cleanup(func() {
		process.Kill()
		if c.t.Failed() {
			c.t.Logf("%s:\n%s", name, machine.LogTail(log))
		}
	})
	return process
}
