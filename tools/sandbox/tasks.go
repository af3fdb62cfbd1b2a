package main

import (
	"container/heap"
	"math"
	"time"
)

type taskKind string

const (
	expire       taskKind = "expire"
	autoPay      taskKind = "autoPay"
	succeedLate  taskKind = "succeedLate"
	declineLate  taskKind = "declineLate"
	failRefund   taskKind = "failRefund"
	completeWork taskKind = "completeWork" // of a request that got a 500
	sendWebhook  taskKind = "sendWebhook"
)

// task is a scheduled action. It is plain data, so that it can be saved in the state file.
type task struct {
	Kind    taskKind
	At      instant
	ID      string   // of the payment, refund or webhook
	Request *request `json:",omitempty"`
	Webhook *webhook `json:",omitempty"`
}

// taskQueue is a heap with the earliest task first.
type taskQueue []*task

func (q taskQueue) Len() int           { return len(q) }
func (q taskQueue) Less(i, j int) bool { return q[i].At < q[j].At }
func (q taskQueue) Swap(i, j int)      { q[i], q[j] = q[j], q[i] }
func (q *taskQueue) Push(t any)        { *q = append(*q, t.(*task)) }
func (q *taskQueue) Pop() any {
	last := (*q)[len(*q)-1]
	*q = (*q)[:len(*q)-1]
	return last
}

func (s *sandbox) schedule(t *task) {
	queue := &s.Pending
	if t.Kind == expire {
		queue = &s.Expiries
	}
	heap.Push(queue, t)
	if (*queue)[0] == t {
		s.wakeTasks()
	}
}

func (s *sandbox) wakeTasks() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

func (s *sandbox) runTasks() {
	for {
		s.Lock()
		s.runDueTasks()
		pause := time.Minute
		for _, queue := range []taskQueue{s.Pending, s.Expiries} {
			if len(queue) > 0 && queue[0].At < s.now().plus(pause) {
				pause = time.Duration(queue[0].At-s.now()) * time.Millisecond
			}
		}
		s.Unlock()
		timer := time.NewTimer(pause)
		select {
		case <-s.wake:
		case <-timer.C:
		case <-s.stopping:
			return
		}
		timer.Stop()
	}
}

func (s *sandbox) runDueTasks() {
	s.runUntil(&s.Pending, s.now())
	s.runUntil(&s.Expiries, s.now())
}

// settle runs all pending tasks now. Open payments stay open.
func (s *sandbox) settle() { s.runUntil(&s.Pending, math.MaxInt64) }

func (s *sandbox) runUntil(queue *taskQueue, end instant) {
	for len(*queue) > 0 && (*queue)[0].At <= end {
		s.run(heap.Pop(queue).(*task))
		s.isDirty = true
	}
}

func (s *sandbox) run(t *task) {
	p := s.byID[t.ID]
	switch {
	case t.Kind == sendWebhook:
		s.Sending[t.ID] = t
		go s.deliver(t)
	case t.Kind == completeWork:
		if work, _ := providers[t.Request.Provider].plan(s, t.Request); work != nil {
			work()
		}
	case t.Kind == failRefund:
		s.failStripeRefund(t.ID)
	case p == nil: // removed through the control API
	case t.Kind == expire && (p.Status == open || p.Status == authorized) && p.ExpiresAt <= t.At:
		paymentProviders[p.Provider].expire(s, p)
	case t.Kind == autoPay && p.Status == open:
		if back := paymentProviders[p.Provider].act(s, p, "pay"); p.Status == authorized {
			go visit(back) // only the browser's return makes the shop confirm
		}
	case t.Kind == succeedLate && p.Status == processing:
		paymentProviders[p.Provider].finish(s, p, paid)
	case t.Kind == declineLate && p.Status == processing:
		paymentProviders[p.Provider].finish(s, p, declined)
	}
}
