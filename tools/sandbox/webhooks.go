package main

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"
)

const (
	sendersMax      = 32
	firstRetry      = 250 * time.Millisecond
	stripeRetryMax  = 4 * time.Second
	stripeRetryTime = 3 * 24 * time.Hour
	tossResends     = 7
)

// endpoints is the body of POST /sandbox/webhooks. Each try goes to one of the provider's URLs, as through a load balancer.
type endpoints struct {
	Stripe []string `json:"stripe"`
	Toss   []string `json:"toss"`
	Events []string `json:"events"` // the types to send; empty means all
}

func (e endpoints) of(provider string) []string {
	if provider == "stripe" {
		return e.Stripe
	}
	return e.Toss
}

type webhook struct {
	Provider  string
	Body      []byte
	CreatedAt instant
	Retries   int
}

var client = &http.Client{
	Timeout:       10 * time.Second,
	Transport:     &http.Transport{MaxIdleConnsPerHost: sendersMax, IdleConnTimeout: time.Second},
	CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
}

// emit builds the body immediately, so a delayed webhook carries stale state.
func (s *sandbox) emit(provider, event string, body func() any) {
	if len(s.endpoints.of(provider)) == 0 || len(s.endpoints.Events) > 0 && !contains(s.endpoints.Events, event) ||
		s.strikes("dropWebhooks", s.faults.DropWebhooks) {
		return
	}
	text, copies := encode(body()), 1
	if s.strikes("duplicateWebhooks", s.faults.DuplicateWebhooks) {
		copies = 2
	}
	for ; copies > 0; copies-- {
		at := s.now() + instant(s.dice.Int63n(s.faults.ShuffleWebhooksMs+1))
		s.schedule(&task{Kind: sendWebhook, At: at, ID: s.newID("whtrans_"), Webhook: &webhook{provider, text, s.now(), 0}})
	}
}

func contains(list []string, wanted string) bool {
	for _, one := range list {
		if one == wanted {
			return true
		}
	}
	return false
}

func (s *sandbox) deliver(t *task) {
	s.senders <- struct{}{}
	defer func() { <-s.senders }()
	w := t.Webhook

	s.Lock()
	url, now := "", s.now()
	if urls := s.endpoints.of(w.Provider); len(urls) > 0 {
		url = urls[s.dice.Intn(len(urls))]
	}
	s.Unlock()
	status := post(url, t, now)

	s.Lock()
	defer s.Unlock()
	delete(s.Sending, t.ID)
	s.isDirty = true
	pause := stripeRetryMax
	if w.Provider == "toss" || w.Retries < 4 {
		pause = firstRetry << w.Retries
	}
	switch {
	case status == http.StatusOK || w.Provider == "stripe" && status/100 == 2:
		s.counts.Webhooks.Delivered++
	case w.Provider == "toss" && w.Retries == tossResends || now > w.CreatedAt.plus(stripeRetryTime):
		s.counts.Webhooks.GivenUp++
	default:
		s.counts.Webhooks.Retried++
		w.Retries++
		t.At = s.now().plus(pause)
		s.schedule(t)
	}
}

// post returns the response status, or 0 if there was no response.
func post(url string, t *task, now instant) int {
	r, err := http.NewRequest(http.MethodPost, url, bytes.NewReader(t.Webhook.Body))
	if err != nil {
		return 0
	}
	if t.Webhook.Provider == "stripe" {
		r.Header.Set("Content-Type", "application/json; charset=utf-8")
		r.Header.Set("Stripe-Signature", stripeSignature(t.Webhook.Body, now))
	} else {
		r.Header.Set("Content-Type", "application/json")
		r.Header.Set("Tosspayments-Webhook-Transmission-Id", t.ID)
		r.Header.Set("Tosspayments-Webhook-Transmission-Time", tossTime(now))
		r.Header.Set("Tosspayments-Webhook-Transmission-Retried-Count", strconv.Itoa(t.Webhook.Retries))
	}
	return statusOf(client.Do(r))
}

func visit(url string) { statusOf(client.Get(url)) }

func statusOf(response *http.Response, err error) int {
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	io.Copy(io.Discard, response.Body)
	return response.StatusCode
}

// stripeSignature has a v0 item, as Stripe's test mode does. A receiver must skip it.
func stripeSignature(body []byte, at instant) string {
	mac := hmac.New(sha256.New, []byte(stripeWebhookSecret))
	fmt.Fprintf(mac, "%d.%s", at.seconds(), body)
	return fmt.Sprintf("t=%d,v1=%x,v0=%064d", at.seconds(), mac.Sum(nil), 0)
}
