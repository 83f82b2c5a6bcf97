// Command sbom prints the CycloneDX software bill of materials of a cdcd binary for any platform.
// The output depends only on the binary and the version.
//
// Usage:
//
//	sbom BINARY VERSION
package main

import (
	"bytes"
	"crypto/sha256"
	"debug/buildinfo"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"path"
	"runtime/debug"
	"strings"

	cdx "github.com/CycloneDX/cyclonedx-go"
)

func main() {
	if err := run(os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "sbom:", err)
		os.Exit(1)
	}
}

func run(args []string, w io.Writer) error {
	if len(args) != 2 {
		return errors.New("usage: sbom BINARY VERSION")
	}
	binary, err := os.ReadFile(args[0])
	if err != nil {
		return err
	}
	info, err := buildinfo.Read(bytes.NewReader(binary))
	if err != nil {
		return fmt.Errorf("read the build information of %s: %w", args[0], err)
	}
	bom := newBOM(info, args[1], sha256.Sum256(binary))
	return cdx.NewBOMEncoder(w, cdx.BOMFileFormatJSON).SetPretty(true).EncodeVersion(bom, cdx.SpecVersion1_6)
}

func newBOM(info *debug.BuildInfo, version string, digest [sha256.Size]byte) *cdx.BOM {
	bom := cdx.NewBOM()
	bom.SerialNumber = formatSerialNumber(digest)
	bom.Metadata = &cdx.Metadata{}
	var settings []cdx.Property
	for _, s := range info.Settings {
		settings = append(settings, cdx.Property{Name: "cdcd:build:" + s.Key, Value: s.Value})
		if s.Key == "vcs.time" {
			bom.Metadata.Timestamp = s.Value
		}
	}
	bom.Metadata.Component = &cdx.Component{
		BOMRef: info.Main.Path, Type: cdx.ComponentTypeApplication, Name: info.Main.Path, Version: version,
		Hashes:     &[]cdx.Hash{{Algorithm: cdx.HashAlgoSHA256, Value: hex.EncodeToString(digest[:])}},
		Licenses:   &cdx.Licenses{{License: &cdx.License{ID: "Apache-2.0"}}},
		Properties: &settings,
	}

	// The Go vulnerability database calls the standard library "stdlib".
	components := []cdx.Component{newLibrary("stdlib", strings.TrimPrefix(info.GoVersion, "go"))}
	for _, module := range info.Deps {
		components = append(components, describeModule(module, bom.Metadata.Component))
	}
	// The build information lists the linked modules, but not their dependencies on each other.
	var linked []string
	for _, c := range components {
		linked = append(linked, c.BOMRef)
	}
	bom.Components = &components
	bom.Dependencies = &[]cdx.Dependency{{Ref: info.Main.Path, Dependencies: &linked}}
	return bom
}

// describeModule describes the code that is linked for a module. A replacement from cdcd's
// repository has no package URL, so that scanners do not report the original's vulnerabilities.
func describeModule(m *debug.Module, application *cdx.Component) cdx.Component {
	switch {
	case m.Replace == nil:
		c := newLibrary(m.Path, m.Version)
		// This is not a CycloneDX hash, because it is not the digest of a file.
		c.Properties = &[]cdx.Property{{Name: "cdcd:go.sum", Value: m.Sum}}
		return c
	case strings.HasPrefix(m.Replace.Path, "./"):
		name := path.Join(application.Name, m.Replace.Path)
		return cdx.Component{
			BOMRef: name, Type: cdx.ComponentTypeLibrary, Name: name, Version: application.Version,
			Description: "Replaces " + m.Path + ", which is not linked.",
			Licenses:    application.Licenses,
		}
	default:
		return describeModule(m.Replace, application)
	}
}

func newLibrary(name, version string) cdx.Component {
	purl := "pkg:golang/" + name + "@" + url.QueryEscape(version)
	return cdx.Component{BOMRef: purl, Type: cdx.ComponentTypeLibrary, Name: name, Version: version, PackageURL: purl}
}

// formatSerialNumber derives a version 8 UUID (RFC 9562) from a digest.
func formatSerialNumber(d [sha256.Size]byte) string {
	d[6], d[8] = d[6]&0x0f|0x80, d[8]&0x3f|0x80
	return fmt.Sprintf("urn:uuid:%x-%x-%x-%x-%x", d[:4], d[4:6], d[6:8], d[8:10], d[10:16])
}
