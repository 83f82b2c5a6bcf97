package kafka

import (
	"context"

	"github.com/segmentio/kafka-go/sasl"
	kafkascram "github.com/segmentio/kafka-go/sasl/scram"
	"github.com/xdg-go/scram"
)

// scramMechanism implements SCRAM without the SASLprep normalization that the standard requires
// and kafka-go applies. Kafka hashes the password's raw bytes (ScramFormatter.normalize).
type scramMechanism struct {
	name   string
	client *scram.Client
}

func newScram(algorithm kafkascram.Algorithm, user, password string) (sasl.Mechanism, error) {
	client, err := scram.HashGeneratorFcn(algorithm.Hash).NewClientUnprepped(user, password, "")
	return &scramMechanism{name: algorithm.Name(), client: client}, err
}

// Name implements sasl.Mechanism.
func (m *scramMechanism) Name() string { return m.name }

// Start implements sasl.Mechanism.
func (m *scramMechanism) Start(ctx context.Context) (sasl.StateMachine, []byte, error) {
	c := scramConversation{m.client.NewConversation()}
	_, first, err := c.Next(ctx, nil)
	return c, first, err
}

type scramConversation struct{ *scram.ClientConversation }

// Next implements sasl.StateMachine.
func (c scramConversation) Next(_ context.Context, challenge []byte) (bool, []byte, error) {
	answer, err := c.Step(string(challenge))
	return c.Done(), []byte(answer), err
}
