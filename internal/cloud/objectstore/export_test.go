package objectstore

import "time"

const PartSize, MaxCalls = partSize, maxCalls

func SetStallTimeout(s Store, d time.Duration) {
	switch s := s.(type) {
	case *s3Store:
		s.http.stallTimeout = d
	case *directory:
		s.stallTimeout = d
	}
}
