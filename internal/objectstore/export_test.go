package objectstore

import "time"

const PartSize = partSize

func SetStallTimeout(s Store, d time.Duration) { s.(*s3Store).http.stallTimeout = d }
