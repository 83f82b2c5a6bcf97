package access

import (
	"fmt"
	"strings"
)

// Role is a level of access. Each role includes the lower ones.
type Role uint8

// The roles, in ascending order.
const (
	None       Role = iota
	Read            // read everything except secrets
	Operate         // pause, resume, stop, restart, send signals and set log levels
	Administer      // change configurations and offsets, read passwords, and run any SQL in a signal
)

var roleNames = [...]string{"none", "read", "operate", "administer"}

// String returns the role's name.
func (r Role) String() string { return roleNames[r] }

// ParseRole returns the role with the given name, ignoring case.
func ParseRole(name string) (Role, error) {
	for i, known := range roleNames {
		if strings.EqualFold(name, known) {
			return Role(i), nil
		}
	}
	return None, fmt.Errorf("unknown role: must be one of %s", strings.Join(roleNames[:], ", "))
}
