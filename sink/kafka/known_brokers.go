package kafka

import (
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Brokers remembers where the brokers of a cluster are. Those that were configured may be
// replaced one by one while the process runs.
type Brokers struct{ addresses atomic.Pointer[[]string] }

func (b *Brokers) learn(resp *kmsg.MetadataResponse) {
	addresses := make([]string, len(resp.Brokers))
	for i := range resp.Brokers {
		addresses[i] = net.JoinHostPort(resp.Brokers[i].Host, strconv.Itoa(int(resp.Brokers[i].Port)))
	}
	b.addresses.Store(&addresses)
}

// with returns the configured addresses and the others that are known.
func (b *Brokers) with(configured []string) []string {
	all := slices.Clone(configured)
	if known := b.addresses.Load(); known != nil {
		for _, address := range *known {
			if !slices.Contains(all, address) {
				all = append(all, address)
			}
		}
	}
	return all
}

// Clusters remembers the [Brokers] of several clusters. The zero value is ready to use.
type Clusters struct{ byBootstrap sync.Map }

func (c *Clusters) brokers(bootstrap []string) *Brokers {
	b, _ := c.byBootstrap.LoadOrStore(strings.Join(bootstrap, ","), &Brokers{})
	return b.(*Brokers)
}
