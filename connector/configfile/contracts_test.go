package configfile

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"cdcd/connector/property"
	"cdcd/sink/contract"
)

const contractBody = "\ntable: shop.orders\nkey: [id]\nfields: [{name: id, type: int64}]"

// readWithContracts reads a directory with one connector file and several contract files.
func readWithContracts(t *testing.T, name, text string) Folder {
	t.Helper()
	dir := t.TempDir()
	if err := os.CopyFS(dir, fstest.MapFS{
		name:               {Data: []byte(text)},
		"a.yaml":           {Data: []byte("topic: a" + contractBody)},
		"more/b.yml":       {Data: []byte("\ufeff# comment\r\n---\r\ntopic: b" + contractBody + "\n---\n")},
		"more/c.yaml":      {Data: []byte("---\ntopic: c" + contractBody)},
		"more/.draft.yaml": {Data: []byte("{")},
		"none/README":      {},
		"bad/d.yaml":       {Data: []byte("topic: d" + contractBody + "\nwehre: x")},
	}); err != nil {
		t.Fatal(err)
	}
	got, err := Reader{All: filepath.Ext(name) != ".json"}.Folder(dir, "")
	if err != nil || len(got.Connectors) != 1 {
		t.Fatalf("%s: %+v, %v", name, got, err)
	}
	return got
}

func TestContractFiles_AreInlined(t *testing.T) {
	for name, text := range map[string]string{
		"shop.json":       `{"name": "shop", "config": {"cdcd.contract.files": "a.yaml, more"}}`,
		"shop.properties": "connector.class=MySql\ncdcd.contract.files=a.yaml,more",
		"shop.yaml":       "connector.class: MySql\ncdcd.contract.files: a.yaml,more",
		"strimzi.yaml":    "apiVersion: v1\nkind: KafkaConnector\nmetadata: {name: shop}\nspec: {config: {cdcd.contract.files: 'a.yaml,more'}}",
	} {
		dir := readWithContracts(t, name, text)
		props := dir.Connectors[0].Config
		contracts, err := contract.Parse("", []byte(props[property.Contracts]))
		if err != nil || len(contracts) != 3 || props[property.ContractFiles] != "" || len(dir.PassedOver) > 0 {
			t.Errorf("%s: %+v, %v", name, dir, err)
		}
	}
}

func TestContractFiles_Errors(t *testing.T) {
	for files, want := range map[string]string{
		"a.yaml,bad": "d.yaml:5:1: ", "none": "contains no *.yaml", "absent.yaml": "no such file", "more,more/c.yaml": "topic c already has a contract in",
	} {
		c := readWithContracts(t, "shop.properties", "connector.class=MySql\ncdcd.contract.files="+files).Connectors[0]
		if c.Name != "shop" || c.Err == nil || !strings.Contains(c.Err.Error(), want) {
			t.Errorf("%s: got %+v, want %q", files, c, want)
		}
	}
}

func TestContractFiles_LocateErrors(t *testing.T) {
	c := readWithContracts(t, "shop.properties", "connector.class=MySql\ncdcd.contract.files=a.yaml,more").Connectors[0]
	for position, want := range map[string]string{"1:1": "a.yaml:1:1: x", "4:9": "a.yaml:4:9: x", "6:1": "b.yml:1:1: x", "15:2": "c.yaml:2:2: x"} {
		if got := c.LocateContractErrors(errors.New("line " + position + ": x")); !strings.HasSuffix(got.Error(), want) {
			t.Errorf("%s: got %v, want %s", position, got, want)
		}
	}
}
