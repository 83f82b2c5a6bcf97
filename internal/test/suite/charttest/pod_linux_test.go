package charttest

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/machine"
)

// The Dockerfile's ENTRYPOINT and WORKDIR.
const (
	entrypoint = "/usr/bin/cdcd"
	workDir    = "/var/lib/cdcd"
)

// kubelet runs the rendered pods as processes. Each has the rendered user and its own root
// directory, in which that user can write only to volumes. /etc/hosts replaces the cluster's DNS.
// The only change to the rendered files binds each pod's listeners to its own loopback address.
type kubelet struct {
	manifests
	pods []*pod
}

type pod struct {
	*kubelet
	name, root, ip string
	cmd            *exec.Cmd
	process        *machine.Process
}

func requireChroot(t *testing.T) {
	t.Helper()
	if !daemontest.Everything() || os.Geteuid() != 0 {
		t.Skip("runs the pods in chroots: make test-all, as root")
	}
	umask := syscall.Umask(0o022) // the pods' user must be able to read their files
	t.Cleanup(func() { syscall.Umask(umask) })
}

// newKubelet creates the pods without starting them.
func newKubelet(m manifests) *kubelet {
	k, set := &kubelet{manifests: m}, m.statefulSet()
	for i := range set.Spec.Replicas {
		p := &pod{kubelet: k, name: fmt.Sprintf("%s-%d", set.Metadata.Name, i), root: m.t.TempDir()}
		p.installBinary()
		k.pods = append(k.pods, p)
		m.t.Cleanup(func() {
			if p.process != nil {
				p.process.Kill()
			}
			if m.t.Failed() {
				m.t.Logf("%s:\n%s", p.name, machine.LogTail(p.root+".log"))
			}
		})
	}
	return k
}

// upgrade applies new manifests, and updates the volumes of the running pods. It keeps the
// generated Secrets, as the chart does if it can look them up.
func (k *kubelet) upgrade(m manifests) {
	m.objects = append([]object{k.find("Secret", "-auth"), k.find("Secret", "-tls")}, m.objects...)
	k.manifests = m
	for _, p := range k.pods {
		p.updateVolumes()
	}
}

func (k *kubelet) publishAddresses() {
	set, hosts := k.statefulSet(), ""
	for _, p := range k.pods {
		if p.ip != "" {
			hosts += fmt.Sprintf("%s %s.%s.%s.svc.cluster.local\n", p.ip, p.name, set.Spec.ServiceName, set.Metadata.Namespace)
		}
	}
	for _, p := range k.pods {
		writeFiles(k.t, p.root+"/etc", map[string]string{"hosts": hosts, "nsswitch.conf": "hosts: files\n"})
	}
}

// installBinary copies cdcd and, because the tests' build is not static, its C library.
func (p *pod) installBinary() {
	binary, err := daemontest.Binary()
	must(p.t, err)
	files := map[string]string{entrypoint: binary}
	libraries, _ := exec.Command("ldd", binary).Output() // fails for a static binary
	for _, library := range regexp.MustCompile(`/\S+`).FindAllString(string(libraries), -1) {
		files[library] = library
	}
	for to, from := range files {
		must(p.t, exec.Command("install", "-D", from, p.root+to).Run())
	}
}

// start runs the pod at a new address, and waits for its startup probe.
func (p *pod) start() {
	p.t.Helper()
	container := p.podSpec().Containers[0]
	p.ip = fmt.Sprintf("127.%d.%d.%d", 1+rand.IntN(254), rand.IntN(256), 1+rand.IntN(254))
	for _, port := range container.Ports { // fail before sending requests to another program
		listener, err := net.Listen("tcp", p.address(port.Name))
		must(p.t, err)
		listener.Close()
	}
	p.publishAddresses()
	p.mountVolumes()
	p.cmd = p.command(container.Args...)
	var err error
	p.process, err = machine.StartLogged(p.cmd, p.root+".log")
	must(p.t, err)
	p.until("started", func() bool { return p.passes(container.StartupProbe) })
}

// stop requires that the pod exits gracefully within its grace period.
func (p *pod) stop() {
	p.t.Helper()
	ctx, cancel := context.WithTimeout(p.t.Context(), time.Duration(p.podSpec().TerminationGracePeriodSeconds)*time.Second)
	defer cancel()
	must(p.t, p.process.Stop(ctx))
	if !p.cmd.ProcessState.Success() {
		p.t.Fatalf("%s: %s after SIGTERM", p.name, p.cmd.ProcessState)
	}
}

var listenKey = regexp.MustCompile(`\blisten: ["']?`)

func (p *pod) mountVolumes() {
	spec := p.podSpec()
	for _, mount := range spec.Containers[0].VolumeMounts {
		path := p.root + mount.MountPath
		if secret := spec.secretName(mount.Name); secret == "" {
			must(p.t, os.MkdirAll(path, 0o755))
			must(p.t, os.Chown(path, 0, int(spec.SecurityContext.FSGroup)))
			must(p.t, os.Chmod(path, 0o775|os.ModeSetgid))
		} else if mount.SubPath != "" {
			text := listenKey.ReplaceAllString(p.secret(secret)[mount.SubPath], "${0}"+p.ip)
			if strings.Count(text, p.ip+":") != 2 {
				p.t.Fatalf("cannot bind both listeners to loopback:\n%s", text)
			}
			writeFiles(p.t, filepath.Dir(path), map[string]string{filepath.Base(path): text})
		}
	}
	p.updateVolumes()
}

// updateVolumes updates the Secret volumes. Like Kubernetes, it skips mounts with a subPath.
func (p *pod) updateVolumes() {
	spec := p.podSpec()
	for _, mount := range spec.Containers[0].VolumeMounts {
		if secret := spec.secretName(mount.Name); secret != "" && mount.SubPath == "" {
			swapFiles(p.t, p.root+mount.MountPath, p.secret(secret))
		}
	}
}

// swapFiles replaces a directory's files in the way of Secret and ConfigMap volumes: each file is
// a link through the link ..data, which is replaced atomically.
func swapFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	version := fmt.Sprint("..", time.Now().UnixNano())
	writeFiles(t, filepath.Join(dir, version), files)
	must(t, os.Symlink(version, dir+"/..data_tmp"))
	must(t, os.Rename(dir+"/..data_tmp", dir+"/..data"))
	for name := range files {
		if err := os.Symlink("..data/"+name, filepath.Join(dir, name)); !os.IsExist(err) {
			must(t, err)
		}
	}
	entries, err := os.ReadDir(dir)
	must(t, err)
	for _, e := range entries {
		if _, ok := files[e.Name()]; !ok && e.Name() != version && e.Name() != "..data" {
			must(t, os.RemoveAll(filepath.Join(dir, e.Name())))
		}
	}
}

func (p *pod) command(args ...string) *exec.Cmd {
	user := p.podSpec().SecurityContext
	cmd := exec.Command(entrypoint, args...)
	cmd.Dir, cmd.Env = workDir, append(p.environment(p.name), "AWS_EC2_METADATA_DISABLED=true")
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Chroot: p.root, Credential: &syscall.Credential{Uid: user.RunAsUser, Gid: user.RunAsGroup, Groups: []uint32{user.FSGroup}},
	}
	return cmd
}

// exec runs a cdcd command like kubectl exec, and requires that it succeeds.
func (p *pod) exec(args ...string) {
	p.t.Helper()
	if out, err := p.command(args...).CombinedOutput(); err != nil {
		p.t.Errorf("%s: cdcd %v: %v\n%s", p.name, args, err, out)
	}
}

func (p *pod) address(portName string) string {
	for _, port := range p.podSpec().Containers[0].Ports {
		if port.Name == portName {
			return net.JoinHostPort(p.ip, fmt.Sprint(port.ContainerPort))
		}
	}
	p.t.Fatalf("the container has no port %s", portName)
	return ""
}

// request sends a probe's request with an optional token. The code is 0 if there is no response.
func (p *pod) request(target probe, token string) (code int, body string) {
	get := target.HTTPGet
	request, err := http.NewRequest(http.MethodGet, get.Scheme+"://"+p.address(get.Port)+get.Path, http.NoBody)
	must(p.t, err)
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	// A kubelet does not verify certificates either.
	transport := &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	response, err := (&http.Client{Transport: transport, Timeout: 15 * time.Second}).Do(request)
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	must(p.t, err)
	return response.StatusCode, string(text)
}

func (p *pod) get(path, token string) (code int, body string) {
	target := p.podSpec().Containers[0].LivenessProbe
	target.HTTPGet.Path = path
	return p.request(target, token)
}

func (p *pod) passes(target probe) bool {
	code, _ := p.request(target, "")
	return code == http.StatusOK
}

func (p *pod) isAlive() bool { return p.passes(p.podSpec().Containers[0].LivenessProbe) }

func (p *pod) isReady() bool { return p.passes(p.podSpec().Containers[0].ReadinessProbe) }

// view returns the cluster's status, which is empty if the pod does not respond.
func (p *pod) view() daemontest.View {
	status, _ := daemontest.Attach(p.t, p.address("http")).Status()
	return status.Cluster
}

func (p *pod) until(description string, cond func() bool) {
	p.t.Helper()
	daemontest.Until(p.t, 30*time.Second, description+" on "+p.name, p.process.Done(), cond)
}
