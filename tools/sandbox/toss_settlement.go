package main

import (
	"net/url"
	"strconv"
	"time"
)

const tossFeePercent = 3 // a cancellation returns its share of the fee

// settlement gives a transaction's amount and fee. Both are negative for a cancellation.
func (s *sandbox) settlement(t *transaction) (amount, fee int64) {
	if amount = -t.Amount; amount == 0 {
		amount = s.byID[t.PaymentID].Amount
	}
	return amount, amount * tossFeePercent / 100
}

// payOut dates the settlements. Toss has no object for a payout: it is the sum of the settlements with one paidOutDate.
func (toss) payOut(s *sandbox, missing int64) (sum int64) {
	for _, t := range s.Transactions {
		if t.PaidOutAt == 0 {
			amount, fee := s.settlement(t)
			t.PaidOutAt, t.PaidOut, missing = s.now(), amount-fee-missing, 0
			sum += t.PaidOut
		}
	}
	return sum
}

func tossDate(at instant) string { return time.UnixMilli(int64(at)).In(korea).Format("2006-01-02") }

// numberIn gives 0 for a value that is not a number.
func numberIn(q url.Values, name string, absent int) int {
	if !q.Has(name) {
		return absent
	}
	n, _ := strconv.Atoi(q.Get(name))
	return n
}

func (s *sandbox) listSettlements(query string) (func() answer, answer) {
	q, _ := url.ParseQuery(query)
	start, startError := time.ParseInLocation("2006-01-02", q.Get("startDate"), korea)
	end, endError := time.ParseInLocation("2006-01-02", q.Get("endDate"), korea)
	if startError != nil || endError != nil || end.Before(start) {
		return nil, tossError(400, "INVALID_DATE", "startDate and endDate are required, in this order, as yyyy-MM-dd.")
	}
	page, size, dateType := numberIn(q, "page", 1), numberIn(q, "size", 100), q.Get("dateType")
	if page < 1 || size < 1 || size > 5000 || !contains([]string{"", "soldDate", "paidOutDate"}, dateType) {
		return invalidAtToss("page begins at 1, size is 1 to 5000, and dateType is soldDate or paidOutDate.")
	}
	return func() answer {
		found, toSkip := []object{}, (page-1)*size
		for _, t := range s.Transactions {
			at := t.At
			if dateType == "paidOutDate" {
				at = t.PaidOutAt
			}
			if t.PaidOutAt == 0 || at.seconds() < start.Unix() || at.seconds() >= end.Add(24*time.Hour).Unix() {
				continue
			}
			if toSkip--; toSkip < 0 && len(found) < size {
				found = append(found, s.renderSettlement(t))
			}
		}
		return answerOf(200, found)
	}, answer{}
}

func (s *sandbox) renderSettlement(t *transaction) object {
	p := s.byID[t.PaymentID]
	amount, fee := s.settlement(t)
	rendered := object{"mId": "sandbox", "transactionKey": t.Key, "paymentKey": p.ID, "orderId": p.Reference, "currency": "KRW", "method": "카드",
		"approvedAt": tossTime(p.PaidAt), "soldDate": tossDate(t.At), "paidOutDate": tossDate(t.PaidOutAt), "amount": amount, "interestFee": 0,
		"fee": fee, "fees": []object{{"type": "BASE", "fee": fee}}, "supplyAmount": fee - fee/11, "vat": fee / 11, "payOutAmount": t.PaidOut, "cancel": nil}
	if amount < 0 {
		rendered["cancel"] = object{"transactionKey": t.Key, "cancelAmount": t.Amount, "canceledAt": tossTime(t.At), "cancelStatus": "DONE"}
	}
	return rendered
}
