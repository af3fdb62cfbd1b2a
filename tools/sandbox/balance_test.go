package main

import (
	"fmt"
	"testing"
)

// paid adds a payment of 9,000 won, and returns its ID.
func (f fixture) paid(provider string) string {
	return f.control("POST payments", `{"provider":"`+provider+`","reference":"order-1","amount":9000}`).text("id")
}

func (f fixture) expectBalance(query, want string) {
	f.Helper()
	got := ""
	for _, entry := range f.expect(200, "", "GET /stripe/v1/balance_transactions?"+query, "", "").fields["data"].([]any) {
		got += fmt.Sprint(entry.(object)["type"], " ", entry.(object)["net"], "; ")
	}
	if got != want {
		f.Fatalf("want %q, got %q", want, got)
	}
}

func TestAStripePayoutIsTheSumOfItsTransactions(t *testing.T) {
	f := newFixture(t)
	f.control("POST payments/"+f.paid("stripe")+"/refund", `{"amount":1000}`)
	f.control("POST fees", `{"amount":30}`)
	f.control("POST payouts", `{"provider":"stripe"}`)
	f.control("POST refunds/"+f.s.Refunds[0].ID+"/fail", "")
	f.expectBalance("payout="+f.s.Balance[0].PayoutID, "payout -7700; stripe_fee -30; refund -1000; charge 8730; ")
	f.expectBalance("limit=1", "refund_failure 1000; ")
}

func TestADisputeTakesTheMoneyUntilItIsWonAndAnInquiryDoesNot(t *testing.T) {
	f := newFixture(t)
	id := f.paid("stripe")
	for _, step := range []struct {
		status string
		refund int
	}{{"warning_needs_response", 200}, {"needs_response", 400}, {"won", 200}} {
		f.control("POST payments/"+id+"/dispute", `{"status":"`+step.status+`"}`)
		f.expect(step.refund, "", "POST /stripe/v1/refunds", "", "amount=1&charge="+f.s.byID[id].ChargeID)
	}
	f.expectBalance("", "refund -1; adjustment 9000; adjustment -10500; refund -1; charge 8730; ")
	f.expect(400, "closed", "POST /sandbox/payments/"+id+"/dispute", "", `{"status":"lost"}`)
}

func TestATossCancellationIsANegativeSettlement(t *testing.T) {
	f := newFixture(t)
	f.control("POST payments/"+f.paid("toss")+"/refund", `{"amount":1000}`)
	f.expect(200, "7760", "POST /sandbox/payouts", "", `{"provider":"toss"}`)
	day := tossDate(f.s.Transactions[0].PaidOutAt)
	for page, text := range []string{`"payOutAmount":8730`, `"payOutAmount":-970`, "[]"} {
		f.expect(200, text, fmt.Sprintf("GET /toss/v1/settlements?dateType=paidOutDate&startDate=%s&endDate=%s&size=1&page=%d", day, day, page+1), "", "")
	}
}
