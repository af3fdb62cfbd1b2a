package main

import (
	"fmt"
	"time"
)

// faults is the body of PUT /sandbox/faults; README.md explains each field. A float is a share of the requests or webhooks, 0 to 1.
type faults struct {
	DelayMs           int64   `json:"delayMs,omitempty"`
	Fail              float64 `json:"fail,omitempty"`
	RateLimit         float64 `json:"rateLimit,omitempty"`
	Conflict          float64 `json:"conflict,omitempty"`
	Store500          float64 `json:"store500,omitempty"`
	LoseAnswers       float64 `json:"loseAnswers,omitempty"`
	KeyLifetimeMs     int64   `json:"keyLifetimeMs,omitempty"`
	ConfirmTimeMs     int64   `json:"confirmTimeMs"`
	FailRefunds       float64 `json:"failRefunds,omitempty"`
	DropWebhooks      float64 `json:"dropWebhooks,omitempty"`
	DuplicateWebhooks float64 `json:"duplicateWebhooks,omitempty"`
	ShuffleWebhooksMs int64   `json:"shuffleWebhooksMs,omitempty"`
	LateMs            int64   `json:"lateMs"`
	RefuseKeys        bool    `json:"refuseKeys,omitempty"`
	ExchangeRate      float64 `json:"exchangeRate,omitempty"`
	OldAccount        bool    `json:"oldAccount,omitempty"`
	RefuseSessions    string  `json:"refuseSessions,omitempty"`
	ThinEvents        bool    `json:"thinEvents,omitempty"`
	HideUnapproved    bool    `json:"hideUnapproved,omitempty"`
	AutoPay           bool    `json:"autoPay,omitempty"`
}

var noFaults = faults{LateMs: 120_000, ConfirmTimeMs: 600_000}

const sessionRefused = "The sandbox was told to refuse this payment."

// A request that got a 500 is completed within this time, or never.
const completionMax = time.Second

func (f faults) check() error {
	for name, share := range map[string]float64{"fail": f.Fail, "rateLimit": f.RateLimit, "conflict": f.Conflict, "store500": f.Store500,
		"loseAnswers": f.LoseAnswers, "failRefunds": f.FailRefunds, "dropWebhooks": f.DropWebhooks, "duplicateWebhooks": f.DuplicateWebhooks} {
		if share < 0 || share > 1 {
			return fmt.Errorf("%s is a share: give a number from 0 to 1", name)
		}
	}
	for name, ms := range map[string]int64{"delayMs": f.DelayMs, "keyLifetimeMs": f.KeyLifetimeMs, "shuffleWebhooksMs": f.ShuffleWebhooksMs,
		"lateMs": f.LateMs, "confirmTimeMs": f.ConfirmTimeMs} {
		if ms < 0 || ms > (30*24*time.Hour).Milliseconds() {
			return fmt.Errorf("%s must be from 0 to 30 days", name)
		}
	}
	return nil
}

// strikes decides at random whether a fault fires, and counts it by name.
func (s *sandbox) strikes(name string, share float64) bool {
	if share == 0 || s.dice.Float64() >= share {
		return false
	}
	s.counts.Injected[name]++
	return true
}
