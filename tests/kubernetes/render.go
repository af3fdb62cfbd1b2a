// Renders the chart, as `helm template` does: Debian 12 has no helm.
//
//	go run . [-release NAME] VALUES.yaml
package main

import (
	"flag"
	"fmt"
	"os"
	"sort"
	"strings"

	"helm.sh/helm/v3/pkg/chart"
	"helm.sh/helm/v3/pkg/chart/loader"
	"helm.sh/helm/v3/pkg/chartutil"
	"helm.sh/helm/v3/pkg/engine"
)

const chartDirectory = "../../deploy/helm/crema"

// render gives the text of each template that is not empty, by its name.
func render(release string, values map[string]interface{}) (map[string]string, error) {
	return renderBy(engine.Render, release, values)
}

func renderBy(run func(*chart.Chart, chartutil.Values) (map[string]string, error), release string, values map[string]interface{}) (map[string]string, error) {
	loaded, err := loader.Load(chartDirectory)
	if err != nil {
		return nil, err
	}
	options := chartutil.ReleaseOptions{Name: release, Namespace: "default", Revision: 1, IsInstall: true}
	all, err := chartutil.ToRenderValues(loaded, values, options, nil)
	if err != nil {
		return nil, err
	}
	texts, err := run(loaded, all)
	if err != nil {
		return nil, err
	}
	for name, text := range texts {
		if strings.TrimSpace(text) == "" {
			delete(texts, name)
		}
	}
	return texts, nil
}

// manifests are the objects of a release, without its notes and tests.
func manifests(release, valuesFile string) (string, error) {
	values, err := chartutil.ReadValuesFile(valuesFile)
	if err != nil {
		return "", err
	}
	texts, err := render(release, values)
	if err != nil {
		return "", err
	}
	var names []string
	for name := range texts {
		if !strings.HasSuffix(name, "NOTES.txt") && !strings.Contains(name, "/tests/") {
			names = append(names, name)
		}
	}
	sort.Strings(names)
	var all strings.Builder
	for _, name := range names {
		fmt.Fprintf(&all, "---\n%s\n", strings.TrimSpace(texts[name]))
	}
	return all.String(), nil
}

func main() {
	release := flag.String("release", "crema", "its name, after which everything is called")
	flag.Parse()
	text, err := manifests(*release, flag.Arg(0))
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	fmt.Print(text)
}
