package kafka

import (
	"errors"
	"fmt"
	"net"
	"regexp"
	"strconv"
	"strings"
)

// listener is what may stand before an address, as in advertised.listeners.
var listener = regexp.MustCompile(`^[\w%.-]*://`)

// defaultPort is that of an address without one, which Kafka's own client refuses.
const defaultPort = "9092"

// bootstrap reads the addresses of bootstrap.servers.
// Source: ClientUtils.parseAndValidateAddresses.
func bootstrap(list string) ([]string, error) {
	var addresses []string
	for text := range strings.SplitSeq(list, ",") {
		text = strings.TrimSpace(text)
		if text == "" {
			continue
		}
		address := listener.ReplaceAllString(text, "")
		if _, _, err := net.SplitHostPort(address + ":" + defaultPort); err == nil {
			address += ":" + defaultPort
		}
		host, port, err := net.SplitHostPort(address)
		if n, wrong := strconv.ParseUint(port, 10, 16); err != nil || wrong != nil || n == 0 || host == "" {
			return nil, fmt.Errorf("%q is no address: want host:port", text[strings.LastIndexByte(text, '@')+1:]) // a password may stand before
		}
		addresses = append(addresses, address)
	}
	if addresses == nil {
		return nil, errors.New("names no broker: want host:port, and commas between several")
	}
	return addresses, nil
}
