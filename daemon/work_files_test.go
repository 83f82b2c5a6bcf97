package daemon

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/connector/property"
	"cdcd/internal/verify"
	"cdcd/sink/kafka"
)

func TestWorkKey_NeedsSecretAndSurvivesRestart(t *testing.T) {
	derive := func(secret, dataDir, name string) string {
		key, _ := property.NewKey(property.NewSecret(secret)) // zero without a secret
		text, err := (&runner{key: key, dataDir: dataDir}).deriveWorkKey(name)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	const secret = "the secret of the cluster"
	n1, n2 := t.TempDir(), t.TempDir()
	if key := derive(secret, n1, "a"); key != derive(secret, n2, "a") || key == derive(secret, n1, "b") || key == derive(secret+"2", n1, "a") {
		t.Error("the key must depend on cluster.secret and the connector, but not on the node")
	}
	if key := derive("", n1, "a"); key != derive("", n1, "a") || key == derive("", n2, "a") {
		t.Error("without cluster.secret, each node must keep a random key")
	}
}

func TestExpireFiles_IncludesInterruptedCommands(t *testing.T) {
	t.Setenv("HOME", t.TempDir())
	t.Setenv("XDG_CACHE_HOME", "")
	synctest.Test(t, func(t *testing.T) {
		var cfg Config
		cfg.Cluster.Name, cfg.Node.Data = "test", t.TempDir()
		create := func(name string) string {
			parent, err := verify.DefaultWorkDir(cfg.Cluster.Name)
			dir, now := filepath.Join(parent, name), time.Now()
			path := filepath.Join(dir, "a.runs")
			if err := errors.Join(err, os.MkdirAll(dir, 0o700), os.WriteFile(path, nil, 0o600), os.Chtimes(path, now, now), os.Chtimes(dir, now, now)); err != nil {
				t.Fatal(err)
			}
			return path
		}
		own, foreign := create("connector-0123456789abcdef01234567"), create("connector-files")
		for _, expired := range []bool{false, true} {
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Hour)
			newVerifier(cfg, kafka.Config{}, nil).ExpireFiles(ctx)
			cancel()
			if _, err := os.Stat(own); (err != nil) != expired {
				t.Errorf("got %v, want expired=%v", err, expired)
			}
		}
		if _, err := os.Stat(foreign); err != nil {
			t.Error(err)
		}
	})
}
