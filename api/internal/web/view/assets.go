package view

import (
	"crypto/sha256"
	_ "embed"
	"encoding/hex"
)

var (
	//go:embed static/style.css
	stylesheet []byte
	//go:embed static/refresh.js
	script []byte
	//go:embed static/icon.svg
	icon []byte
)

// Asset is a file under /ui/static.
type Asset struct {
	ContentType string
	Version     string // a hash of Body
	Body        []byte // must not be modified
}

func loadAssets() map[string]Asset {
	return map[string]Asset{
		"style.css":  newAsset("text/css; charset=utf-8", stylesheet),
		"refresh.js": newAsset("text/javascript; charset=utf-8", script),
		"icon.svg":   newAsset("image/svg+xml", icon),
	}
}

func newAsset(contentType string, body []byte) Asset {
	sum := sha256.Sum256(body)
	return Asset{ContentType: contentType, Version: hex.EncodeToString(sum[:8]), Body: body}
}

// Asset returns the static file with the given base name.
func (r *Renderer) Asset(name string) (Asset, bool) {
	a, ok := r.assets[name]
	return a, ok
}

func (r *Renderer) assetURL(name string) string {
	return "/ui/static/" + name + "?v=" + r.assets[name].Version
}
