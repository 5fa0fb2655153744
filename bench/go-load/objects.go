// The requests with which the Kubernetes API server stores and lists objects.
package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"log"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	prefix      = "/registry/pods/default/"
	objectCount = 5000
	pageSize    = 500
	minBytes    = 2 << 10
	maxBytes    = 8 << 10
	// A divisor of objectCount.
	objectsPerTxn = 50
)

var content = func() string {
	bytes := make([]byte, maxBytes)
	must(rand.Read(bytes))
	return string(bytes)
}()

func keyOf(object int) string {
	return fmt.Sprintf("%spod-%05d", prefix, object)
}

// valueOf gives an object the same size in every run. The prime factor spreads the sizes evenly.
func valueOf(object int) string {
	return content[:minBytes+object*7919%(maxBytes-minBytes)]
}

func createObjects(ctx context.Context) Result {
	client := connect(members()...)
	began := time.Now()
	for first := 0; first < objectCount; first += objectsPerTxn {
		var puts []clientv3.Op
		for object := first; object < first+objectsPerTxn; object++ {
			puts = append(puts, clientv3.OpPut(keyOf(object), valueOf(object)))
		}
		must(client.Txn(ctx).Then(puts...).Commit())
	}
	return Result{Operations: objectCount, Seconds: time.Since(began).Seconds()}
}

// updateObjects gives each worker objects of its own, so that no comparison fails. One watch gets all changes.
func updateObjects(ctx context.Context) Result {
	client := connect(members()...)
	current := must(client.Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithKeysOnly()))
	if len(current.Kvs) != objectCount {
		log.Fatalf("found %d of %d objects", len(current.Kvs), objectCount)
	}
	events := countEvents(ctx, client, current.Header.Revision+1)
	result := repeat(func(worker int) func() {
		object := worker
		return func() {
			known := current.Kvs[object]
			known.ModRevision = updateObject(ctx, client, object, known.ModRevision)
			if object += *workers; object >= objectCount {
				object = worker
			}
		}
	})
	began := time.Now()
	events.await(ctx, result.Operations)
	result.Seconds += time.Since(began).Seconds()
	return result
}

// updateObject returns the object's new revision.
func updateObject(ctx context.Context, client *clientv3.Client, object int, revision int64) int64 {
	key := keyOf(object)
	response := must(client.Txn(ctx).
		If(clientv3.Compare(clientv3.ModRevision(key), "=", revision)).
		Then(clientv3.OpPut(key, valueOf(object))).
		Else(clientv3.OpGet(key)).
		Commit())
	if !response.Succeeded {
		log.Fatalf("%s is no longer at revision %d", key, revision)
	}
	return response.Header.Revision
}

type eventCount struct{ seen atomic.Int64 }

// countEvents watches all objects with their previous values, as the API server's cache does.
func countEvents(ctx context.Context, client *clientv3.Client, from int64) *eventCount {
	watch := client.Watch(clientv3.WithRequireLeader(ctx), prefix,
		clientv3.WithPrefix(), clientv3.WithRev(from), clientv3.WithPrevKV(), clientv3.WithProgressNotify())
	count := &eventCount{}
	go func() {
		for response := range watch {
			if err := response.Err(); err != nil {
				log.Fatal("the watch failed: ", err)
			}
			count.seen.Add(int64(len(response.Events)))
		}
	}()
	return count
}

func (c *eventCount) await(ctx context.Context, expected int) {
	for c.seen.Load() < int64(expected) && ctx.Err() == nil {
		time.Sleep(time.Millisecond)
	}
	if seen := c.seen.Load(); seen != int64(expected) {
		log.Fatalf("the watch got %d events for %d updates", seen, expected)
	}
}

// listObjects lists all objects again and again. Each page is one operation.
func listObjects(ctx context.Context) Result {
	client := connect(members()...)
	return repeat(func(int) func() {
		list := pagedList{from: prefix}
		return func() { list.nextPage(ctx, client) }
	})
}

type pagedList struct {
	from string
	// All pages are read at the revision of the first. It is 0 before that page.
	revision int64
	listed   int
}

func (l *pagedList) nextPage(ctx context.Context, client *clientv3.Client) {
	page := must(client.Get(ctx, l.from,
		clientv3.WithRange(clientv3.GetPrefixRangeEnd(prefix)), clientv3.WithLimit(pageSize), clientv3.WithRev(l.revision)))
	l.listed += len(page.Kvs)
	if !page.More {
		if l.listed != objectCount {
			log.Fatalf("listed %d of %d objects", l.listed, objectCount)
		}
		*l = pagedList{from: prefix}
		return
	}
	l.from = string(page.Kvs[len(page.Kvs)-1].Key) + "\x00"
	if l.revision == 0 {
		l.revision = page.Header.Revision
	}
}
