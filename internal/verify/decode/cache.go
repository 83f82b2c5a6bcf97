package decode

// maxCacheSize is the approximate limit of a cache in bytes.
const maxCacheSize = 8 << 20

// cache is a map that is emptied when it is full. The zero value is ready for use.
type cache[K comparable, V any] struct {
	entries map[K]V
	size    int
}

func (c *cache[K, V]) put(key K, value V, size int) {
	const overhead = 64
	if c.entries == nil || c.size > maxCacheSize {
		c.entries, c.size = map[K]V{}, 0
	}
	c.entries[key] = value
	c.size += size + overhead
}

func totalSize(texts []string) (size int) {
	for _, text := range texts {
		size += len(text)
	}
	return size
}
