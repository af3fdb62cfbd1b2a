// The chart as a cluster would take it: every object is of the real API, without unknown fields, and what one names the others have.
package main

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"reflect"
	"sort"
	"strings"
	"testing"
	"time"

	monitoring "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	"helm.sh/helm/v3/pkg/chart"
	"helm.sh/helm/v3/pkg/chartutil"
	"helm.sh/helm/v3/pkg/engine"
	"helm.sh/helm/v3/pkg/lint"
	"helm.sh/helm/v3/pkg/lint/support"
	apps "k8s.io/api/apps/v1"
	autoscaling "k8s.io/api/autoscaling/v2"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	policy "k8s.io/api/policy/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/client-go/rest"
)

var examples = []string{"node", "cluster", "everything"}

func valuesOf(t *testing.T, example string) map[string]interface{} {
	t.Helper()
	values, err := chartutil.ReadValuesFile(filepath.Join(chartDirectory, "examples", example+".yaml"))
	if err != nil {
		t.Fatal(err)
	}
	return values
}

// objects are those of one rendered chart, by their kind.
type objects struct {
	set       *apps.StatefulSet // the last one
	sets      map[string]*apps.StatefulSet
	pods      map[string]core.PodTemplateSpec // the nodes' and the jobs'
	services  map[string]*core.Service
	settings  map[string]*core.ConfigMap
	budgets   []*policy.PodDisruptionBudget
	policies  []*networking.NetworkPolicy
	ingresses []*networking.Ingress
	monitors  []*monitoring.ServiceMonitor
	scalers   []*autoscaling.HorizontalPodAutoscaler
}

func decode(t *testing.T, texts map[string]string) objects {
	t.Helper()
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{apps.AddToScheme, autoscaling.AddToScheme, core.AddToScheme,
		networking.AddToScheme, policy.AddToScheme, monitoring.AddToScheme} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	decoder := serializer.NewCodecFactory(scheme, serializer.EnableStrict).UniversalDeserializer()
	all := objects{sets: map[string]*apps.StatefulSet{}, pods: map[string]core.PodTemplateSpec{}, services: map[string]*core.Service{}, settings: map[string]*core.ConfigMap{}}
	for name, text := range texts {
		if strings.HasSuffix(name, "NOTES.txt") {
			continue
		}
		documents := yaml.NewDocumentDecoder(io.NopCloser(strings.NewReader(text)))
		for {
			document := make([]byte, len(text))
			size, err := documents.Read(document)
			if err == io.EOF {
				break
			}
			if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
			object, _, err := decoder.Decode(document[:size], nil, nil)
			if err != nil {
				t.Fatalf("%s: %v\n%s", name, err, document[:size])
			}
			switch o := object.(type) {
			case *apps.StatefulSet:
				all.set, all.sets[o.Name] = o, o
				all.pods[o.Name] = o.Spec.Template
			case *core.Pod:
				all.pods[o.Name] = core.PodTemplateSpec{ObjectMeta: o.ObjectMeta, Spec: o.Spec}
			case *core.Service:
				all.services[o.Name] = o
			case *core.ConfigMap:
				all.settings[o.Name] = o
			case *policy.PodDisruptionBudget:
				all.budgets = append(all.budgets, o)
			case *networking.NetworkPolicy:
				all.policies = append(all.policies, o)
			case *networking.Ingress:
				all.ingresses = append(all.ingresses, o)
			case *monitoring.ServiceMonitor:
				all.monitors = append(all.monitors, o)
			case *autoscaling.HorizontalPodAutoscaler:
				all.scalers = append(all.scalers, o)
			default:
				t.Fatalf("%s: this test does not look at a %T", name, o)
			}
		}
	}
	return all
}

// forEachExample renders each of them, and decodes it.
func forEachExample(t *testing.T, look func(t *testing.T, o objects)) {
	for _, example := range examples {
		t.Run(example, func(t *testing.T) {
			texts, err := render("shop", valuesOf(t, example))
			if err != nil {
				t.Fatal(err)
			}
			look(t, decode(t, texts))
		})
	}
}

func TestLint(t *testing.T) {
	all := map[string]map[string]interface{}{"no values": {}, "microservices": valuesOf(t, "microservices")}
	for _, example := range examples {
		all[example] = valuesOf(t, example)
	}
	for which, values := range all {
		for _, m := range lint.All(chartDirectory, values, "default", true).Messages {
			if m.Severity > support.InfoSev {
				t.Errorf("%s: %s", which, m)
			}
		}
	}
}

// Each object that selects pods selects the nodes, and no job.
func TestSelectors(t *testing.T) {
	forEachExample(t, func(t *testing.T, o objects) {
		selectors := map[string]*meta.LabelSelector{"StatefulSet": o.set.Spec.Selector}
		for name, s := range o.services {
			selectors["Service "+name] = &meta.LabelSelector{MatchLabels: s.Spec.Selector}
		}
		for _, b := range o.budgets {
			selectors["PodDisruptionBudget"] = b.Spec.Selector
		}
		for _, p := range o.policies {
			selectors["NetworkPolicy"] = &p.Spec.PodSelector
		}
		apart := o.set.Spec.Template.Spec.Affinity.PodAntiAffinity
		for _, term := range apart.RequiredDuringSchedulingIgnoredDuringExecution {
			selectors["anti-affinity"] = term.LabelSelector
		}
		for _, term := range apart.PreferredDuringSchedulingIgnoredDuringExecution {
			selectors["anti-affinity"] = term.PodAffinityTerm.LabelSelector
		}
		if selectors["anti-affinity"] == nil {
			t.Error("nothing keeps the nodes apart")
		}
		for what, s := range selectors {
			selector, err := meta.LabelSelectorAsSelector(s)
			if err != nil {
				t.Fatal(err)
			}
			for name, pod := range o.pods {
				if selector.Matches(labels.Set(pod.Labels)) != (name == o.set.Name) {
					t.Errorf("%s and the pods of %s: %s, %v", what, name, selector, pod.Labels)
				}
			}
		}
	})
}

func TestPortsExist(t *testing.T) {
	forEachExample(t, func(t *testing.T, o objects) {
		node := o.set.Spec.Template.Spec.Containers[0]
		ports := map[string]bool{}
		for _, p := range node.Ports {
			ports[p.Name] = true
		}
		want := func(who string, port intstr.IntOrString) {
			if !ports[port.StrVal] {
				t.Errorf("%s wants the port %q, which a node does not have", who, port.String())
			}
		}
		for _, probe := range []*core.Probe{node.StartupProbe, node.LivenessProbe, node.ReadinessProbe} {
			want("a probe", probe.HTTPGet.Port)
		}
		for name, s := range o.services {
			for _, p := range s.Spec.Ports {
				want(name, p.TargetPort)
			}
		}
		for _, p := range o.policies {
			for _, rule := range p.Spec.Ingress {
				want("a rule of the NetworkPolicy", *rule.Ports[0].Port)
			}
		}
		for _, i := range o.ingresses {
			to := i.Spec.Rules[0].HTTP.Paths[0].Backend.Service
			if s := o.services[to.Name]; s == nil || s.Spec.Ports[0].Name != to.Port.Name {
				t.Errorf("the Ingress leads to %s, port %s, which is not there", to.Name, to.Port.Name)
			}
		}
	})
}

func TestAWildcardHostIsAllowedAtTheNodes(t *testing.T) {
	values := valuesOf(t, "everything")
	values["ingress"].(map[string]interface{})["host"] = "*.shop.example"
	texts, err := render("shop", values)
	if err != nil {
		t.Fatal(err)
	}
	o := decode(t, texts)
	if host := o.ingresses[0].Spec.Rules[0].Host; host != "*.shop.example" {
		t.Errorf("the Ingress has the host %q", host)
	}
	for name, text := range texts {
		if strings.HasSuffix(name, "configmap.yaml") && strings.Contains(text, "*.shop.example") {
			t.Error("security.allowedHosts writes a wildcard as a leading dot")
		}
	}
}

// Each node is scraped once: by one Service.
func TestMonitorSelectsOneService(t *testing.T) {
	forEachExample(t, func(t *testing.T, o objects) {
		for _, m := range o.monitors {
			selector, err := meta.LabelSelectorAsSelector(&m.Spec.Selector)
			if err != nil {
				t.Fatal(err)
			}
			selected := 0
			for _, s := range o.services {
				if selector.Matches(labels.Set(s.Labels)) && s.Spec.Ports[0].Name == m.Spec.Endpoints[0].Port {
					selected++
				}
			}
			if selected != 1 {
				t.Errorf("%d Services are selected", selected)
			}
		}
	})
}

// Whatever is mounted is there, and so are the names that the settings and the StatefulSet rely on.
func TestMountsAndNamesExist(t *testing.T) {
	forEachExample(t, func(t *testing.T, o objects) {
		for name, pod := range o.pods {
			volumes := map[string]bool{}
			for _, v := range pod.Spec.Volumes {
				volumes[v.Name] = true
				if v.ConfigMap != nil && o.settings[v.ConfigMap.Name] == nil {
					t.Errorf("%s: there is no ConfigMap %s", name, v.ConfigMap.Name)
				}
			}
			if name == o.set.Name {
				for _, claim := range o.set.Spec.VolumeClaimTemplates {
					volumes[claim.Name] = true
				}
			}
			for _, m := range pod.Spec.Containers[0].VolumeMounts {
				if !volumes[m.Name] {
					t.Errorf("%s mounts %s, which is not there", name, m.Name)
				}
			}
		}
		own := o.services[o.set.Spec.ServiceName]
		if own == nil || own.Spec.ClusterIP != core.ClusterIPNone || !own.Spec.PublishNotReadyAddresses {
			t.Errorf("nodes do not find each other before they are ready: %v", own)
		}
		for _, s := range o.scalers {
			if s.Spec.ScaleTargetRef.Name != o.set.Name || *s.Spec.MinReplicas != *o.set.Spec.Replicas {
				t.Errorf("the autoscaler's target is %v, from %d on", s.Spec.ScaleTargetRef, *s.Spec.MinReplicas)
			}
		}
	})
}

// A node is killed only after the time that it may take to end.
func TestGraceIsLongerThanTheDrain(t *testing.T) {
	values := valuesOf(t, "cluster")
	values["settings"] = map[string]interface{}{"security.insecure": true, "http.drainDelayMs": 0, "http.drainTimeoutMs": 120000}
	texts, err := render("shop", values)
	if err != nil {
		t.Fatal(err)
	}
	o := decode(t, texts)
	var settings struct {
		Delay float64 `json:"http.drainDelayMs"`
		Limit float64 `json:"http.drainTimeoutMs"`
	}
	if err := json.Unmarshal([]byte(o.settings["shop"].Data["settings.json"]), &settings); err != nil {
		t.Fatal(err)
	}
	if settings.Delay != 0 || settings.Limit != 120000 {
		t.Errorf("the settings are %v", settings)
	}
	const handOver = 10 * time.Second
	drain := time.Duration(settings.Delay+settings.Limit)*time.Millisecond + handOver
	if grace := time.Duration(*o.set.Spec.Template.Spec.TerminationGracePeriodSeconds) * time.Second; grace <= drain {
		t.Errorf("killed after %s, but the drain may take %s", grace, drain)
	}
}

// No pod has more rights than it needs.
func TestPodsAreRestricted(t *testing.T) {
	forEachExample(t, func(t *testing.T, o objects) {
		for name, pod := range o.pods {
			p, c := pod.Spec.SecurityContext, pod.Spec.Containers[0].SecurityContext
			if !*p.RunAsNonRoot || *p.RunAsUser != 10001 || p.SeccompProfile.Type != core.SeccompProfileTypeRuntimeDefault ||
				*c.AllowPrivilegeEscalation || !*c.ReadOnlyRootFilesystem || len(c.Capabilities.Drop) != 1 || c.Capabilities.Drop[0] != "ALL" ||
				*pod.Spec.AutomountServiceAccountToken {
				t.Errorf("%s: %v %v", name, p, c)
			}
			if *pod.Spec.EnableServiceLinks {
				t.Errorf("%s is given CREMA_PORT, which is no setting", name)
			}
		}
	})
}

// Helm 4 rejects an upgrade that changes the autoscaler's number.
func TestAnUpgradeKeepsOnlyTheAutoscalersNumberOfPods(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		io.WriteString(w, map[string]string{
			"/apis/apps/v1": `{"resources": [{"name": "statefulsets", "kind": "StatefulSet", "namespaced": true}]}`,
			"/apis/apps/v1/namespaces/default/statefulsets/shop": `{"apiVersion": "apps/v1", "kind": "StatefulSet", "spec": {"replicas": 5}}`,
		}[r.URL.Path])
	}))
	defer server.Close()
	upgrade := func(c *chart.Chart, v chartutil.Values) (map[string]string, error) {
		return engine.RenderWithClient(c, v, &rest.Config{Host: server.URL})
	}
	withExtraNode := valuesOf(t, "cluster")
	withExtraNode["extraNodes"] = 1
	for pods, values := range map[int32]map[string]interface{}{3: valuesOf(t, "cluster"), 4: withExtraNode, 5: valuesOf(t, "everything")} {
		texts, err := renderBy(upgrade, "shop", values)
		if err != nil {
			t.Fatal(err)
		}
		if found := *decode(t, texts).set.Spec.Replicas; found != pods {
			t.Errorf("%d pods instead of %d", found, pods)
		}
	}
}

// microservicesWith renders that example with further values.
func microservicesWith(t *testing.T, text string) objects {
	t.Helper()
	values, err := chartutil.ReadValues([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	texts, err := render("shop", chartutil.CoalesceTables(values, valuesOf(t, "microservices")))
	if err != nil {
		t.Fatal(err)
	}
	return decode(t, texts)
}

// Requests go to the gateways. All other objects cover every node.
func TestSelectorsOfMicroservices(t *testing.T) {
	o := microservicesWith(t, "{serviceMonitor: {enabled: true}, spread: required}")
	all := "shop-customercenter shop-drink shop-gateway shop-order shop-payment shop-sale"
	want := func(what string, selector map[string]string, expected string) {
		var found []string
		for name, pod := range o.pods {
			if labels.SelectorFromSet(selector).Matches(labels.Set(pod.Labels)) {
				found = append(found, name)
			}
		}
		sort.Strings(found)
		if strings.Join(found, " ") != expected {
			t.Errorf("%s selects %v instead of %s", what, found, expected)
		}
	}
	for name, set := range o.sets {
		want(name, set.Spec.Selector.MatchLabels, name)
		apart := set.Spec.Template.Spec.Affinity.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution
		want("the anti-affinity of "+name, apart[0].LabelSelector.MatchLabels, name)
		want("the Service of "+name, o.services[set.Spec.ServiceName].Spec.Selector, all)
	}
	want("the API", o.services["shop"].Spec.Selector, "shop-gateway")
	want("the PodDisruptionBudget", o.budgets[0].Spec.Selector.MatchLabels, all)
	want("the NetworkPolicy", o.policies[0].Spec.PodSelector.MatchLabels, all)
	for name, s := range o.services {
		if labels.SelectorFromSet(o.monitors[0].Spec.Selector.MatchLabels).Matches(labels.Set(s.Labels)) != (name == "shop-nodes") {
			t.Errorf("the ServiceMonitor and the Service %s: %v", name, s.Labels)
		}
	}
}

func TestOneMicroserviceIsScaledOrDeployedAlone(t *testing.T) {
	before := microservicesWith(t, "{}")
	after := microservicesWith(t, "microservices: {payment: {extraNodes: 1}, drink: {imageTag: next}}")
	before.sets["shop-drink"].Spec.Template.Spec.Containers[0].Image = "crema:next"
	*before.sets["shop-payment"].Spec.Replicas = 4
	if !reflect.DeepEqual(before, after) {
		t.Errorf("expected %v, but found %v", before.sets, after.sets)
	}
}

func TestAMicroserviceHasOneShardByDefault(t *testing.T) {
	for text, shards := range map[string]string{"{shards: 0}": "1", "{}": "3"} {
		settings := strings.Join(strings.Fields(microservicesWith(t, text).settings["shop"].Data["settings.json"]), "")
		if !strings.Contains(settings, `"cluster.shards":`+shards+",") {
			t.Errorf("with %s, expected %s shards in %s", text, shards, settings)
		}
	}
}

func TestEachMicroserviceHasItsOwnAutoscaler(t *testing.T) {
	found := map[string][2]int32{}
	for _, s := range microservicesWith(t, "{autoscaling: {enabled: true}, microservices: {drink: {nodesMax: 2}, sale: {nodesMax: 1}}}").scalers {
		found[s.Spec.ScaleTargetRef.Name] = [2]int32{*s.Spec.MinReplicas, s.Spec.MaxReplicas}
	}
	// payment has a node for each shard already.
	expected := map[string][2]int32{"shop-gateway": {1, 5}, "shop-order": {1, 3}, "shop-drink": {1, 2}, "shop-customercenter": {1, 3}}
	if !reflect.DeepEqual(found, expected) {
		t.Errorf("expected %v, but found %v", expected, found)
	}
}

func TestAnAddedMicroserviceRestartsNoOther(t *testing.T) {
	before := microservicesWith(t, "{reservedShardRanges: 2}")
	after := microservicesWith(t, "{reservedShardRanges: 2, microservices: {tea: {reservedRange: 1, with: [pot]}, cake: {reservedRange: 2}}}")
	settings := strings.Join(strings.Fields(after.settings["shop"].Data["settings.json"]), "")
	if !strings.Contains(settings, `"cluster.addedMicroservices":["tea+pot","cake"]`) || strings.Contains(settings, `"cluster.microservices"`) {
		t.Errorf("the settings are %s", settings)
	}
	for name, set := range before.sets {
		if !reflect.DeepEqual(set, after.sets[name]) {
			t.Errorf("%s has changed", name)
		}
	}
}

func TestRejections(t *testing.T) {
	for _, rejected := range []struct{ example, values, sentence string }{
		{"node", "settings: {security.insecure: false}", "it cannot tell who they are"},
		{"node", "{settings: {security.insecure: false}, secretFiles: {security.keysFile: {secret: a, key: b}}}", "it has no TLS"},
		{"node", "secretFiles: {http.keyFile: {secret: a, key: b}}", "TLS needs both"},
		{"node", "nodes: 3", "Several nodes know each other by certificates"},
		{"node", "nodes: 2", "nodes must be one of the following"},
		{"node", "settings: {http.listen: '127.0.0.1:80'}", "http.listen is set by the chart"},
		{"node", "settings: {payment: {bulkhead: {openMs: 1}}}", "settings.payment"},
		{"node", "stroage: {}", "stroage is not allowed"},
		{"everything", "secretFiles: {http.clientAuthorityFile: {secret: a, key: b}}", "the kubelet's probes have none"},
		{"everything", "settings: {security.keysFile: a}", "one value only"},
		{"everything", "autoscaling: {nodesMax: 6}", "less than twice as many"},
		{"everything", "extraNodes: 1", "The autoscaler owns the number of nodes"},
		{"everything", "shards: 4", "an added node would lead nothing"},
		{"cluster", "settings: {cluster.shards: 3}", "use the value shards"},
		{"cluster", "settings: {cluster.contexts: drink}", "use the value microservices"},
		{"microservices", "cluster: {secret: ''}", "Several nodes know each other by certificates"},
		{"microservices", "shards: 11", "each of 6 microservices, including the reserved shard ranges, can have 10 at most"},
		{"microservices", "{microservices: {drink: {extraNodes: 1}}, settings: {cluster.replicas: 1}}", "extraNodes must be less than nodes"},
		{"microservices", "microservices: {drink: {nodes: 2}}", "nodes must be one of the following"},
		{"microservices", "{autoscaling: {enabled: true}, microservices: {drink: {nodesMax: 4}}}", "microservices.drink.nodesMax is 4, but shards is 3"},
		{"microservices", "{autoscaling: {enabled: true}, shards: 0}", "An autoscaler needs a shard for each node"},
		{"microservices", "microservices: {tea: {reservedRange: 2}}", "No microservice has reservedRange: 1"},
		{"microservices", "microservices: {tea: {reservedRange: 1}, cake: {reservedRange: 2}}", "reservedShardRanges is 1"},
		{"cluster", "extraNodes: 3", "extraNodes must be less than nodes"},
	} {
		values, err := chartutil.ReadValues([]byte(rejected.values))
		if err != nil {
			t.Fatal(err)
		}
		_, err = render("shop", chartutil.CoalesceTables(values, valuesOf(t, rejected.example)))
		if err == nil || !strings.Contains(err.Error(), rejected.sentence) {
			t.Errorf("%s: %v", rejected.values, err)
		}
	}
}

func TestManifestsAreCurrent(t *testing.T) {
	for _, example := range []string{"node", "cluster"} {
		text, err := manifests("crema", filepath.Join(chartDirectory, "examples", example+".yaml"))
		if err != nil {
			t.Fatal(err)
		}
		committed, err := os.ReadFile(filepath.Join("../../deploy/kubernetes", example+".yaml"))
		if err != nil || string(committed) != text {
			t.Errorf("deploy/kubernetes/%s.yaml is not what the chart says now (%v): run tools/render-manifests.sh", example, err)
		}
	}
}
