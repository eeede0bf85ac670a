package health

import "github.com/cairn-storage/cairn/placement"

// marginOfKnownDamage returns what data would survive if all that could not be read or checked
// were in good order. It promises nothing: it separates a known risk from missing evidence.
func (o *Outlook) marginOfKnownDamage() placement.Margin {
	f, b := *o.f, *o.backlog
	if len(b.unknown) == 0 && len(b.uncompared) == 0 && !f.Volumes.Unknown && len(f.Volumes.Unowned) == 0 {
		return o.Data.margin
	}
	b.unknown = nil
	b.uncompared = nil
	f.Volumes.Unknown = false
	f.Volumes.Unowned = nil
	known, err := f.outlookWith(&b, Loss{})
	if err != nil {
		return o.Data.margin
	}
	return known.Data.margin
}
