package arena

// keepIdle is how much memory of free buffers is kept, in bytes, when a buffer needs
// more of the kernel's.
const keepIdle = 32 << 20

// shed gives memory of free buffers back to the kernel until no more than keepIdle is
// left: always of the class that has most of it.
func shed() {
	for idle.Load() > keepIdle {
		id, most := 0, 0
		for i := range classes {
			if n := classes[i].idle(i); n > most {
				id, most = i, n
			}
		}
		if most == 0 {
			return
		}
		classes[id].shed(id)
	}
}

func (c *class) idle(id int) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.mu.free) * classSize(id)
}

// shed takes the memory from a quarter of the free slots, those that were not used for
// the longest time.
func (c *class) shed(id int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := (len(c.mu.free) + 3) / 4
	for _, ref := range c.mu.free[:n] {
		ref.span.release(ref.index)
	}
	c.mu.cold = append(c.mu.cold, c.mu.free[:n]...)
	c.mu.free = append(c.mu.free[:0], c.mu.free[n:]...)
	idle.Add(-int64(n * classSize(id)))
}
