package config

import (
	"cmp"
	"slices"
	"strings"

	"cdcd/internal/cloud/awsauth"
	"cdcd/source"
)

// driverProperty returns the name under which a JDBC driver option is set. Debezium passes both
// driver.* and database.* to the driver.
func (p *parser) driverProperty(option string) string {
	if !p.isConfigured("driver."+option) && p.isConfigured("database."+option) {
		return "database." + option
	}
	return "driver." + option
}

func (p *parser) driverOption(option string) string {
	return strings.TrimSpace(p.v.Text(p.use(p.driverProperty(option))))
}

// warnOfDifference reports an ignored setting that has an effect in Kafka Connect.
func (p *parser) warnOfDifference(name, text string) {
	p.warn(name, text)
	p.warnings[len(p.warnings)-1].Differs = true
}

// selectsIAM reports whether logins use IAM tokens.
func (p *parser) selectsIAM() bool {
	selected := false
	for _, s := range []struct{ option, value string }{{"wrapperPlugins", "iam"}, {"credentialType", "AWS-IAM"}} {
		name := p.driverProperty(s.option)
		if !p.isConfigured("database.password") {
			p.use(name)
		}
		values := p.v.List(name)
		found := slices.ContainsFunc(values, func(v string) bool { return strings.EqualFold(v, s.value) })
		if len(values) > 1 || (len(values) == 1 && !found) {
			p.warnOfDifference(name, "values other than "+s.value+" have no effect: cdcd has no JDBC driver")
		}
		if found && p.v.Set("database.password") { // Release 0.2 logs in with the password.
			p.warnOfDifference(name, "has no effect: remove database.password to use IAM authentication")
		} else if found {
			selected = true
		}
	}
	return selected
}

// parseIAM returns the signer of login tokens, or nil if logins use the password.
func (p *parser) parseIAM(c *Config) *awsauth.RDS {
	if !p.selectsIAM() {
		for _, option := range []string{"iamRegion", "iamHost", "iamDefaultPort", "awsProfile", "region", "roleArn", "accessKeyId", "secretKey"} {
			if name := p.driverProperty(option); p.v.Set(name) {
				p.warnOfDifference(name, "has no effect without IAM authentication")
			}
		}
		return nil
	}
	o := awsauth.RDSOptions{
		Identity: awsauth.Options{Profile: p.driverOption("awsProfile"), RoleARN: p.driverOption("roleArn"), SessionName: "cdcd"},
		Region:   cmp.Or(p.driverOption("iamRegion"), p.driverOption("region")),
		Host:     p.driverOption("iamHost"), Port: uint16(max(0, p.v.Int(p.use(p.driverProperty("iamDefaultPort"))))),
	}
	keys := &o.Identity.Keys
	keys.AccessKeyID, keys.SecretAccessKey = p.driverOption("accessKeyId"), p.driverOption("secretKey")
	if keys.AccessKeyID == "" && keys.SecretAccessKey != "" {
		p.fail("driver.accessKeyId", "is required with driver.secretKey")
	}
	if keys.AccessKeyID != "" && keys.SecretAccessKey == "" {
		p.fail("driver.secretKey", "is required with driver.accessKeyId")
	}
	if c.TLS.Mode == source.TLSOff && p.v.Set("database.ssl.mode") {
		p.fail("database.ssl.mode", "IAM authentication requires TLS; use verify_identity (MariaDB: verify-full)")
	}
	if c.TLS.Mode <= source.TLSRequired && strings.HasPrefix(strings.ToLower(p.driverOption("sslMode")), "verify") {
		p.fail(p.driverProperty("sslMode"), "has no effect, so IAM tokens would be sent to an unverified server; set database.ssl.mode instead")
	}
	if o.Host != "" && c.Servers != nil {
		p.fail(p.driverProperty("iamHost"), "cannot be used with a list of servers, because a token is valid for one server; list the RDS endpoints in database.hostname")
	}
	if strings.ContainsAny(o.Host, ":/, ") {
		p.fail(p.driverProperty("iamHost"), "want one host name; set the port with driver.iamDefaultPort")
	}
	var references []string
	for _, option := range []string{"roleArn", "awsProfile"} {
		if value, reference := p.driverOption(option), p.v.Reference(p.driverProperty(option)); value != "" && reference != "" {
			references = append(references, value, reference)
		}
	}
	return awsauth.NewRDS(o, strings.NewReplacer(references...))
}
