package kubetest

import (
	"context"
	"path/filepath"
	"strings"
	"testing"

	"cdcd/internal/test/env/fetch"
)

const kubernetesVersion = "1.34.3"

// Fetch downloads Helm, kubeconform and the schemas unless they are cached, and describes them.
func Fetch(ctx context.Context) (string, error) {
	var got []string
	for _, item := range []fetch.Item{helmItem(), kubeconformItem(), schemasItem()} {
		entry, err := item.Get(ctx)
		if err != nil {
			return "", err
		}
		got = append(got, entry.Got)
	}
	return strings.Join(got, ", "), nil
}

// FetchServer is like Fetch for the API server, etcd and kubectl.
func FetchServer(ctx context.Context) (string, error) {
	entry, err := serverItem().Get(ctx)
	return entry.Got, err
}

func helmItem() fetch.Item { return condaItem("helm", "kubernetes-helm=4.2.0") }

func serverItem() fetch.Item {
	return condaItem("kubernetes", "kubernetes-server="+kubernetesVersion, "kubernetes-client="+kubernetesVersion, "etcd=3.4.16")
}

func condaItem(name string, packages ...string) fetch.Item {
	recipe := strings.Join(packages, " ")
	return fetch.Item{Name: name, Recipe: recipe, Make: func(ctx context.Context, dir string) (string, error) {
		return recipe, fetch.Conda(ctx, filepath.Join(dir, "env"), packages...)
	}}
}

func condaProgram(t testing.TB, item fetch.Item, name string) string {
	t.Helper()
	return filepath.Join(itemDir(t, item), "env", "bin", name)
}

func kubeconformItem() fetch.Item {
	const program = "github.com/yannh/kubeconform/cmd/kubeconform@v0.8.0"
	return fetch.Item{Name: "kubeconform", Recipe: program, Make: func(ctx context.Context, dir string) (string, error) {
		return filepath.Base(program), fetch.GoProgram(ctx, dir, program)
	}}
}

// itemDir returns the directory of an item, which it downloads if necessary.
func itemDir(t testing.TB, item fetch.Item) string {
	t.Helper()
	entry, err := item.Get(t.Context())
	fetch.Require(t, err)
	return entry.Dir
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
