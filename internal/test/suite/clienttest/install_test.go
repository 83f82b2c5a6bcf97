package clienttest

import (
	"os/exec"
	"path/filepath"
	"testing"

	"cdcd/internal/test/env/daemontest"
)

// TestInstall_FromGit installs the committed libraries as their READMEs say.
func TestInstall_FromGit(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	root, err := filepath.Abs("../../../..")
	check(t, err)
	for language, script := range map[string]string{
		"python": `python3 -m venv env
			env/bin/pip install "git+$URL#subdirectory=clients/python"
			env/bin/python -c 'from cdcd_client import Table'
			ls env/lib/*/site-packages/cdcd_client/py.typed`,
		"java": `git clone "$URL" cdcd
			mvn -q -B -f cdcd/clients/java package -Dmaven.test.skip
			javap -cp cdcd/clients/java/target/cdcd-client-*.jar cdcd.client.Table`,
		"go": `git clone --depth 1 "$URL" cdcd
			mkdir third_party
			cp -r cdcd/clients/go third_party/cdcd
			cp cdcd/LICENSE third_party/cdcd
			rm -rf cdcd
			go mod init service
			go mod edit -replace cdcd/clients/go=./third_party/cdcd
			go get cdcd/clients/go
			echo 'package service; import cdcd "cdcd/clients/go"; var _ cdcd.Table' > service.go
			go build`,
	} {
		t.Run(language, func(t *testing.T) {
			cmd := exec.Command("sh", "-ec", script)
			cmd.Dir = t.TempDir()
			run(t, cmd, "URL=file://"+root)
		})
	}
}
