package property

import "strings"

// The properties that define published topics.
const (
	// Contracts holds YAML text. It is never secret, and ${…} in it is literal text, because all
	// nodes must publish the same records.
	Contracts = "cdcd.contracts"
	// ContractFiles lists files that the reader of a connector file moves into [Contracts].
	ContractFiles = "cdcd.contract.files"
)

// Resolves reports whether [Parse] must resolve the ${provider:…} references of a property.
func Resolves(name string) bool { return Counts(name) && !isVerbatim(name) }

// isVerbatim reports whether ${…} is literal text in a property's value.
func isVerbatim(name string) bool { return name == Contracts || name == ContractFiles }

// parseVerbatim stores the contracts without resolving references or reading files.
func (p *parser) parseVerbatim(name, value string) {
	switch literal := replaceReferences(value, ""); {
	case strings.TrimSpace(value) == "":
	case name == ContractFiles:
		p.fail(name, "is valid only in a connector file; apply the file with cdcd connectors apply, or put the YAML text in %s", Contracts)
	case strings.TrimSpace(literal) == "":
		p.fail(name, "cannot be a ${…} reference, whose value could differ between nodes; set the YAML text, or use %s in a connector file", ContractFiles)
	default:
		if literal != value {
			p.warn(name, "references such as ${env:NAME} are not resolved in contracts; they are literal text")
		}
		p.v.set[name] = value
	}
}
