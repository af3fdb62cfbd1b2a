package main

import (
	"encoding/json"
	"net/http"
	"net/url"
	"regexp"
	"time"
)

const (
	kakaoSecretKey = "kakao_sandbox"
	kakaoMessages  = "/alimtalk/v2.3/appkeys/*/messages"
)

var koreanMobile = regexp.MustCompile(`^01[016789][0-9]{7,8}$`)

// kakao is NHN Cloud's AlimTalk API v2.3. It accepts any app key, sender key and template. Every response has status 200.
type kakao struct{}

type message struct {
	RequestID         string            `json:"requestId"`
	TemplateCode      string            `json:"templateCode"`
	SenderGroupingKey string            `json:"senderGroupingKey"`
	RecipientNo       string            `json:"recipientNo"`
	TemplateParameter map[string]string `json:"templateParameter"`
	MessageStatus     string            `json:"messageStatus"`
}

func (kakao) isAuthorized(r *http.Request) bool {
	return r.Header.Get("X-Secret-Key") == kakaoSecretKey
}

func (kakao) keyRules() keyRules {
	return keyRules{header: "X-NC-API-IDEMPOTENCY-KEY", lengthMax: 255, lifetime: 10 * time.Minute, isPerPath: true, refusesRepeats: true}
}

func (kakao) completesLater(*request) bool { return false }

func kakaoHeader(code int, text string) object {
	return object{"resultCode": code, "resultMessage": text, "isSuccessful": code == 0}
}

func kakaoError(code int, text string) answer {
	return answerOf(200, object{"header": kakaoHeader(code, text)})
}

func (kakao) errorFor(t trouble) answer {
	switch t {
	case wrongKey:
		return kakaoError(-1001, "Invalid secret key.")
	case keyInUse:
		return kakaoError(-1005, "A request with this idempotency key came within 10 minutes.")
	case keyTooLong:
		return kakaoError(-4000, "The idempotency key is too long.")
	}
	return kakaoError(-9999, "System error.")
}

func (kakao) plan(s *sandbox, r *request) (func() answer, answer) {
	if _, ok := match(r.route(), "GET "+kakaoMessages); ok {
		query, _ := url.ParseQuery(r.Query)
		if !query.Has("requestId") && !(query.Has("startRequestDate") && query.Has("endRequestDate")) {
			return nil, kakaoError(-4000, "requestId, or startRequestDate and endRequestDate, are required.")
		}
		return func() answer { return s.searchMessages(query) }, answer{}
	}
	if _, ok := match(r.route(), "POST "+kakaoMessages); !ok {
		return nil, answerOf(404, object{"header": kakaoHeader(-9998, "There is no such API.")})
	}
	var body struct {
		SenderKey, TemplateCode, SenderGroupingKey string
		RecipientList                              []*message
	}
	if json.Unmarshal([]byte(r.Body), &body) != nil || body.SenderKey == "" || !hasLength(body.TemplateCode, 20) || len(body.RecipientList) == 0 {
		return nil, kakaoError(-4000, "senderKey, templateCode (at most 20 characters) and recipientList are required.")
	}
	for _, m := range body.RecipientList {
		if m == nil || !koreanMobile.MatchString(m.RecipientNo) {
			return nil, kakaoError(-5000, "Invalid recipient number.")
		}
	}
	return func() answer {
		id, results := s.newID(""), []object{}
		for i, m := range body.RecipientList {
			m.RequestID, m.TemplateCode, m.SenderGroupingKey, m.MessageStatus = id, body.TemplateCode, body.SenderGroupingKey, "COMPLETED"
			s.Messages = append(s.Messages, m)
			results = append(results, object{"recipientSeq": i + 1, "recipientNo": m.RecipientNo, "resultCode": 0, "resultMessage": "success"})
		}
		return answerOf(200, object{"header": kakaoHeader(0, "success"),
			"message": object{"requestId": id, "senderGroupingKey": body.SenderGroupingKey, "sendResults": results}})
	}, answer{}
}

// searchMessages does not filter by date.
func (s *sandbox) searchMessages(query url.Values) answer {
	fits := func(name, value string) bool { return !query.Has(name) || query.Get(name) == value }
	found := []*message{}
	for _, m := range s.Messages {
		if fits("requestId", m.RequestID) && fits("senderGroupingKey", m.SenderGroupingKey) {
			found = append(found, m)
		}
	}
	return answerOf(200, object{"header": kakaoHeader(0, "success"), "messageSearchResultResponse": object{"messages": found, "totalCount": len(found)}})
}
