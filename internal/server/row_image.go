package server

import "cdcd/source"

// OmitsColumns reports whether a server is configured for partial row images.
func OmitsColumns(info source.ServerInfo) bool {
	return info.RowImage == "MINIMAL" || info.RowImage == "NOBLOB"
}
