package problem

import (
	"slices"
	"strings"
)

// Report is the part of a kind that accompanies a message to another node, a client or the status page.
// Release 0.4 and earlier send none.
type Report struct {
	Code Code `json:"code,omitempty"`
	// Context is the number of bytes at the start of the message that only locate the error.
	Context   int  `json:"context,omitempty"`
	Procedure bool `json:"procedure,omitempty"`
	// Resumes means that the advice includes the command that resumes the connector.
	Resumes bool   `json:"resumes,omitempty"`
	Subject string `json:"subject,omitempty"`
}

// ReportOf returns the report of err, which may be nil. It reveals nothing that a wrapper has removed from the message.
func ReportOf(err error) Report {
	if err == nil {
		return Report{}
	}
	k := Of(err)
	r := Report{Code: k.Code, Context: measureContext(err), Procedure: k.Procedure}
	if strings.Contains(err.Error(), k.Subject) {
		r.Subject = k.Subject
	}
	for _, k := range kindsOf(err) {
		r.Resumes = r.Resumes || slices.ContainsFunc(k.Advice.commands, func(c Command) bool { return c.needsStop() || c == Resume() })
	}
	return r
}

// Details returns the first detail of each subject in err, or nil. Like [ReportOf], it reveals no more than the message.
func Details(err error) (details map[string]string) {
	for _, k := range kindsOf(err) {
		if k.Detail == "" || details[k.Subject] != "" || !strings.Contains(err.Error(), k.Detail) {
			continue
		}
		if details == nil {
			details = map[string]string{}
		}
		details[k.Subject] = k.Detail
	}
	return details
}

// Kind returns the kind for an error of another process.
func (r Report) Kind() Kind { return Kind{Code: r.Code, Procedure: r.Procedure, Subject: r.Subject} }

func measureContext(err error) (n int) {
	text := err.Error()
	for located, k := range kindsOf(err) {
		if !k.Locates {
			continue
		}
		if context := contextOf(located); strings.HasPrefix(text[n:], context) {
			n += len(context)
		}
	}
	return n
}

// contextOf returns the text that [Locatef] has put before the last wrapped error.
func contextOf(located error) string {
	causes := causesOf(located)
	if len(causes) == 0 || causes[len(causes)-1] == nil {
		return ""
	}
	context, ok := strings.CutSuffix(located.Error(), causes[len(causes)-1].Error())
	if !ok {
		return ""
	}
	return context
}
