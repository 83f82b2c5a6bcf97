package mysqltest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"cdcd/internal/test/env/fetch"
)

// dist describes how to download and initialise a server distribution.
type dist struct {
	item fetch.Item
	// Paths within the downloaded distribution. mysqld is the server binary, share is the
	// directory of error messages, character sets and SQL scripts, and plugins is the plugin
	// directory.
	mysqld, share, plugins string
	// initArgs are the server arguments that initialise an empty data directory.
	initArgs []string
	// scripts names the SQL files in the share directory that create the system tables. It is
	// empty if the server creates them itself.
	scripts []string
	// users is the SQL that makes root, from any host, the only account that can log in.
	users string
	// tools describes a separate download that contains mysqlbinlog, or is nil if the server's
	// download includes it. printer is the path of mysqlbinlog within the download.
	tools   func() fetch.Item
	printer string
}

// fetchPrograms downloads the server distribution unless it is already cached.
func (d dist) fetchPrograms(ctx context.Context, logf fetch.Logf) (programs, error) {
	e, err := d.item.Get(ctx)
	if err != nil {
		return programs{}, err
	}
	if e.Fresh {
		logf("mysqltest: fetched %s", e.Got)
	}
	return programs{dist: d, Entry: e}, nil
}

// fetchTools downloads mysqlbinlog.
func (d dist) fetchTools(ctx context.Context) (programs, error) {
	if d.tools != nil {
		d.item = d.tools()
	}
	return d.fetchPrograms(ctx, fetch.Announce)
}

// programs is a MySQL or MariaDB distribution that has been downloaded.
type programs struct {
	dist
	fetch.Entry
}

// newCommand returns a command that runs a binary of the downloaded distribution, such as
// mysqld. It uses the distribution's own dynamic loader and libraries, because the machine's
// may be incompatible.
func (p programs) newCommand(ctx context.Context, program string, args ...string) *exec.Cmd {
	loader := []string{"--library-path", strings.Join(p.libraryDirs(), ":"), filepath.Join(p.Dir, program)}
	return exec.CommandContext(ctx, p.findLibrary("*ld-linux*.so.*"), append(loader, args...)...)
}

// serverCommand returns the command that runs mysqld on a data directory. It does not use the
// caller's context, because the server outlives the call.
func (p programs) serverCommand(data string, args ...string) *exec.Cmd {
	share := filepath.Join(p.Dir, p.share)
	cmd := p.newCommand(context.Background(), p.mysqld,
		"--no-defaults",
		"--basedir="+filepath.Join(p.Dir, "usr"),
		"--lc-messages-dir="+share,
		"--character-sets-dir="+filepath.Join(share, "charsets"),
		"--plugin-dir="+filepath.Join(p.Dir, p.plugins),
		"--secure-file-priv=",
		"--datadir="+data,
		"--socket=mysqld.sock", // relative, because the data directory's path may be too long for a socket
		"--pid-file=mysqld.pid",
	)
	if os.Getuid() == 0 {
		cmd.Args = append(cmd.Args, "--user=root")
	}
	cmd.Args = append(cmd.Args, args...)
	return cmd
}

// libraryDirs returns the shared library directories. Newer Debian releases merge /lib into
// /usr/lib, but older packages use both.
func (p programs) libraryDirs() []string {
	usr, _ := filepath.Glob(filepath.Join(p.Dir, "usr", "lib", "*-linux-gnu*"))
	lib, _ := filepath.Glob(filepath.Join(p.Dir, "lib", "*-linux-gnu*"))
	return append(usr, lib...)
}

// findLibrary returns the path of the distribution's first shared library that matches a glob
// pattern, or "".
func (p programs) findLibrary(pattern string) string {
	for _, dir := range p.libraryDirs() {
		if found, _ := filepath.Glob(filepath.Join(dir, pattern)); len(found) > 0 {
			return found[0]
		}
	}
	return ""
}

// dataTemplate returns an initialised data directory. The caller must copy it before use.
func (p programs) dataTemplate(ctx context.Context) (string, error) {
	recipe := strings.Join([]string{p.Got, strings.Join(p.initArgs, " "), strings.Join(p.scripts, " "), p.users}, "\n")
	item := fetch.Item{Name: p.item.Name + "-data", Recipe: recipe, Make: p.createTemplate, Core: p.item.Core}
	e, err := item.Get(ctx)
	return filepath.Join(e.Dir, "data"), err
}

// createTemplate initialises the data directory that is copied for each test server.
func (p programs) createTemplate(_ context.Context, dir string) (string, error) {
	data := filepath.Join(dir, "data")
	if err := os.Mkdir(data, 0o755); err != nil {
		return "", err
	}
	sql, err := p.writeInitSQL(dir)
	if err != nil {
		return "", err
	}
	cmd := p.serverCommand(data, append(p.initArgs, "--init-file="+sql)...)
	if len(p.scripts) > 0 {
		cmd = p.serverCommand(data, p.initArgs...)
		if cmd.Stdin, err = os.Open(sql); err != nil {
			return "", err
		}
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("initialise a data directory: %w\n%s", err, out[max(0, len(out)-3000):])
	}
	// Remove auto.cnf, so that each server started from a copy of this directory generates its
	// own UUID. MariaDB has no such file.
	if err := os.Remove(filepath.Join(data, "auto.cnf")); err != nil && !errors.Is(err, os.ErrNotExist) {
		return "", err
	}
	return p.Got, nil
}

// writeInitSQL writes the statements that initialise a server to a file in dir.
func (p programs) writeInitSQL(dir string) (path string, err error) {
	path = filepath.Join(dir, "initialise.sql")
	f, err := os.Create(path)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if len(p.scripts) > 0 {
		if _, err := f.WriteString("CREATE DATABASE mysql;\nUSE mysql;\nSET @auth_root_socket=NULL;\n"); err != nil {
			return "", err
		}
	}
	for _, name := range p.scripts {
		if err := p.appendScript(f, name); err != nil {
			return "", err
		}
	}
	_, err = f.WriteString(p.users)
	return path, err
}

func (p programs) appendScript(w io.Writer, name string) error {
	text, err := os.ReadFile(filepath.Join(p.Dir, p.share, name))
	if err != nil {
		return err
	}
	_, err = w.Write(append(text, '\n'))
	return err
}
