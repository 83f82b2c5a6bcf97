package pulsar

import "google.golang.org/protobuf/encoding/protowire"

// Command types of Pulsar's binary protocol (PulsarApi.proto). Each is also the number of the
// field of BaseCommand that contains the command.
const (
	commandConnect          protowire.Number = 2
	commandConnected        protowire.Number = 3
	commandSubscribe        protowire.Number = 4
	commandMessage          protowire.Number = 9
	commandFlow             protowire.Number = 11
	commandSuccess          protowire.Number = 13
	commandError            protowire.Number = 14
	commandCloseConsumer    protowire.Number = 16
	commandPing             protowire.Number = 18
	commandPong             protowire.Number = 19
	commandMetadata         protowire.Number = 21
	commandMetadataResponse protowire.Number = 22
	commandLookup           protowire.Number = 23
	commandLookupResponse   protowire.Number = 24
	commandLastID           protowire.Number = 29
	commandLastIDResponse   protowire.Number = 30
	commandTopics           protowire.Number = 32
	commandTopicsResponse   protowire.Number = 33
)

// Fields of MessageMetadata.
const (
	fieldProducer         = 1
	fieldSequence         = 2
	fieldPublishTime      = 3
	fieldProperties       = 4
	fieldKey              = 6
	fieldCompression      = 8
	fieldUncompressedSize = 9
	fieldBatchSize        = 11
	fieldChunks           = 27
	fieldChunkIndex       = 29
)

// Fields of the other messages.
const (
	// BaseCommand
	baseType = 1

	// CommandConnect
	connectClientVersion   = 1
	connectAuthData        = 3
	connectProtocolVersion = 4
	connectAuthMethod      = 5
	connectProxyTarget     = 6

	// CommandConnected
	connectedServerVersion  = 1
	connectedMaxMessageSize = 3
	connectedFeatures       = 4

	// FeatureFlags
	featureReadOnlyMetadata = 5

	// CommandError
	failureError = 2

	// CommandPartitionedTopicMetadata
	metadataTopic        = 1
	metadataRequestID    = 2
	metadataAutoCreation = 6

	// CommandPartitionedTopicMetadataResponse
	metadataPartitions = 1
	metadataError      = 4

	// CommandLookupTopic
	lookupTopic         = 1
	lookupRequestID     = 2
	lookupAuthoritative = 3
	lookupListener      = 7

	// CommandLookupTopicResponse
	routeURL           = 1
	routeTLSURL        = 2
	routeType          = 3
	routeAuthoritative = 5
	routeError         = 6
	routeProxied       = 8

	// CommandGetTopicsOfNamespace
	topicsRequestID = 1
	topicsNamespace = 2

	// CommandGetTopicsOfNamespaceResponse
	topicsNames = 2

	// CommandSubscribe
	subscribeTopic        = 1
	subscribeSubscription = 2
	subscribeType         = 3
	subscribeConsumerID   = 4
	subscribeRequestID    = 5
	subscribeConsumerName = 6
	subscribeDurable      = 8
	subscribeStart        = 9

	// CommandCloseConsumer and CommandGetLastMessageId
	consumerID        = 1
	consumerRequestID = 2

	// CommandGetLastMessageIdResponse
	lastIDEntry  = 1
	lastIDCursor = 3

	// CommandFlow
	flowConsumerID = 1
	flowPermits    = 2

	// CommandMessage
	messageConsumerID = 1
	messageEntry      = 2

	// MessageIdData
	idLedger = 1
	idEntry  = 2

	// SingleMessageMetadata
	singleProperties  = 1
	singleKey         = 2
	singlePayloadSize = 3

	// KeyValue
	pairKey   = 1
	pairValue = 2
)

// Enum values.
const (
	routeTypeRedirect      = 0
	subscribeTypeExclusive = 0
)
