// reader LIBRARY ADDRESS TOPIC GROUP: a reader as tests/support/kafka_clients.py describes it.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kgo"
)

const session, heartbeat, commitEvery = 4 * time.Second, 300 * time.Millisecond, 200 * time.Millisecond

func franz(brokers []string, topic, group string) {
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.ConsumeTopics(topic), kgo.ConsumerGroup(group),
		kgo.SessionTimeout(session), kgo.HeartbeatInterval(heartbeat), kgo.AutoCommitInterval(commitEvery))
	if err != nil {
		log.Fatal(err)
	}
	for {
		fetches := client.PollFetches(context.Background())
		fetches.EachError(func(_ string, _ int32, err error) { log.Print(err) })
		fetches.EachRecord(func(r *kgo.Record) { fmt.Printf("%d %d %s\n", r.Partition, r.Offset, r.Value) })
	}
}

type printer struct{}

func (printer) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (printer) Cleanup(sarama.ConsumerGroupSession) error { return nil }
func (printer) ConsumeClaim(s sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for m := range claim.Messages() {
		fmt.Printf("%d %d %s\n", m.Partition, m.Offset, m.Value)
		s.MarkMessage(m, "")
	}
	return nil
}

func withSarama(brokers []string, topic, group string) {
	config := sarama.NewConfig()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.Offsets.AutoCommit.Interval = commitEvery
	config.Consumer.Group.Session.Timeout = session
	config.Consumer.Group.Heartbeat.Interval = heartbeat
	consumer, err := sarama.NewConsumerGroup(brokers, group, config)
	if err != nil {
		log.Fatal(err)
	}
	for {
		log.Print(consumer.Consume(context.Background(), []string{topic}, printer{}))
	}
}

func main() {
	readers := map[string]func([]string, string, string){"franz-go": franz, "sarama": withSarama}
	readers[os.Args[1]](strings.Split(os.Args[2], ","), os.Args[3], os.Args[4])
}
