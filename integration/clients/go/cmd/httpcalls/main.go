// Sends the requests of integration/mesh/clients/http-differential.test.ts with net/http.
package main

import (
	"bytes"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strconv"
	"strings"
)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	for line := range strings.Lines(string(must(io.ReadAll(os.Stdin)))) {
		words := strings.Fields(line)
		body := bytes.NewReader(make([]byte, must(strconv.Atoi(words[2]))))
		request := must(http.NewRequest(words[0], words[1], body))
		for _, header := range words[3:] {
			name, value, _ := strings.Cut(header, "=")
			request.Header[name] = append(request.Header[name], value)
		}
		response := must(http.DefaultTransport.RoundTrip(request))
		first, rest, _ := strings.Cut(string(must(io.ReadAll(response.Body))), "\n")
		fmt.Println(response.Status, len(response.Header.Get("X-Answer")), len(response.Cookies()), first, len(rest))
	}
}
