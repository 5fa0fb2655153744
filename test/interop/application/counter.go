package main

import (
	"context"
	"fmt"
	"log"
	"strconv"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// The last value of the key, which tells the watch that it has seen everything.
const endMark = "end"

// Counter writes 1, 2, 3 and so on to one key, without conditions, and never repeats a number.
type Counter struct {
	client       *clientv3.Client
	key          string
	acknowledged []int
	// Receives the key's history as one watch has seen it, once that has reached the end mark.
	history chan []*mvccpb.KeyValue
}

func watchCounter(client *clientv3.Client, key string) *Counter {
	var revision int64
	mustSucceed(func(ctx context.Context) error {
		response, err := client.Get(ctx, key)
		if err == nil {
			revision = response.Header.Revision
		}
		return err
	})
	counter := &Counter{client: client, key: key, history: make(chan []*mvccpb.KeyValue, 1)}
	go counter.record(client.Watch(context.Background(), key, clientv3.WithRev(revision+1)))
	return counter
}

func (c *Counter) record(watch clientv3.WatchChan) {
	var seen []*mvccpb.KeyValue
	for response := range watch {
		if err := response.Err(); err != nil {
			log.Fatal("the watch failed: ", err)
		}
		for _, event := range response.Events {
			seen = append(seen, event.Kv)
			if string(event.Kv.Value) == endMark {
				c.history <- seen
				return
			}
		}
	}
	log.Fatal("the watch was closed")
}

func (c *Counter) put(value string) func(context.Context) error {
	return func(ctx context.Context) error {
		_, err := c.client.Put(ctx, c.key, value)
		return err
	}
}

func (c *Counter) count(running context.Context, report *Report) {
	for next := 1; running.Err() == nil; next++ {
		if report.write("put", c.put(strconv.Itoa(next))) {
			c.acknowledged = append(c.acknowledged, next)
			fmt.Println(next)
		}
		time.Sleep(*pause)
	}
}

func (c *Counter) audit(report *Report) {
	mustSucceed(c.put(endMark))
	select {
	case history := <-c.history:
		c.auditEvents(history, report)
	case <-time.After(setupTimeout):
		log.Fatal("the watch has not reached the last write")
	}
}

func (c *Counter) auditEvents(history []*mvccpb.KeyValue, report *Report) {
	versions := map[int64]bool{}
	counts := map[int]bool{}
	previous := 0
	changes := history[:len(history)-1]
	for _, change := range changes {
		count := must(strconv.Atoi(string(change.Value)))
		versions[change.Version] = true
		counts[count] = true
		if count < previous {
			report.Backwards++
		}
		previous = count
	}
	report.RepeatedEvents = len(changes) - len(versions)
	report.AppliedTwice = len(versions) - len(counts)

	unseen := 0
	for _, count := range c.acknowledged {
		if !counts[count] {
			unseen++
		}
	}
	// The key's version also counts the writes that were applied although their call failed.
	applied := int(history[len(history)-1].Version) - 1
	report.LostEvents = max(unseen, applied-len(versions))
}
