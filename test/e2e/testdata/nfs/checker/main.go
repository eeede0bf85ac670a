// Command checker runs package contention in a guest: checker WORK,... DIR MOUNT...
//
// Meanwhile it changes DIR again and again, and says "tick" each time.
package main

import (
	"context"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/chaos/contention"
)

func main() {
	contention.RunIfWorker()
	running, stop := context.WithCancel(context.Background())
	pause := make(chan time.Duration)
	time.AfterFunc(20*time.Second, func() {
		fmt.Println("all are working")
		pause <- tick(running, os.Args[2])
	})
	progress, err := contention.Run(running, contention.Options{
		Work: strings.Split(os.Args[1], ","), Mounts: os.Args[3:], Duration: 50 * time.Second, Patience: 3 * time.Minute, Seed: rand.Uint64(),
	})
	stop()
	fmt.Println("rounds:", progress)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println((<-pause).Round(100*time.Millisecond), "is the longest pause")
}

// minTicks is more than the test waits for.
const minTicks = 50

// tick makes changes that fail if they run twice, and returns the longest time that one took.
func tick(ctx context.Context, dir string) (longest time.Duration) {
	for i := 0; i < minTicks || ctx.Err() == nil; i++ {
		began := time.Now()
		if err := os.Mkdir(fmt.Sprint(dir, "/", i), 0o755); err != nil {
			log.Fatal(err)
		}
		longest = max(longest, time.Since(began))
		fmt.Println("tick")
		time.Sleep(200 * time.Millisecond)
	}
	return longest
}
