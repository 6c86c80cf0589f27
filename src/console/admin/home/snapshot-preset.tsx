import { useState } from 'preact/hooks'
import { Link } from 'wouter-preact'
import { useLoad } from '../../api/use-load.ts'
import { Button } from '../../components/button.tsx'
import { Dialog } from '../../components/dialog.tsx'
import { Loaded } from '../../components/feedback.tsx'
import { Form } from '../../components/form.tsx'
import { toast } from '../../components/toast.tsx'
import { href } from '../../location.ts'
import { CleanupPreview, previewRules, saveRules } from '../repositories/cleanup-card.tsx'

/** Retention of unused SNAPSHOTs. A branch may be idle for weeks, but rarely for over 3 months. */
const UNUSED_DAYS = 90

/** Builds kept per SNAPSHOT. Only the newest is resolved; older ones let a team roll back. */
const BUILDS_MAX = 10

const PRESET = {
  keepUsed: `${UNUSED_DAYS}d`,
  dropReleasedSnapshots: true,
  snapshotBuildsMax: BUILDS_MAX,
}

type PresetProps = { readonly repository: string; readonly onDone: () => void }

/** Offers a preset of cleanup rules that suits most SNAPSHOT repositories. */
export function SnapshotPresetButton({ repository, onDone }: PresetProps) {
  const [isOpen, setOpen] = useState(false)
  return (
    <>
      <Button onClick={() => setOpen(true)}>Preview rules</Button>
      {isOpen && (
        <PresetDialog repository={repository} onDone={onDone} onClose={() => setOpen(false)} />
      )}
    </>
  )
}

function PresetDialog(props: PresetProps & { readonly onClose: () => void }) {
  const { repository, onDone, onClose } = props
  const preview = useLoad(() => previewRules(repository, PRESET), [repository])
  const save = async () => {
    if (preview.value === undefined) return
    await saveRules(preview.value, PRESET, preview.reload)
    toast(`Saved the cleanup rules of ${repository}.`)
    onClose()
    onDone()
  }
  return (
    <Dialog title="Clean up old SNAPSHOTs" isWide onClose={onClose}>
      <Form
        submit="Save rules"
        isDisabled={preview.value === undefined}
        isDangerous={(preview.value?.versions ?? 0) > 0}
        onSubmit={save}
        onCancel={onClose}
      >
        <ul>
          <li>Remove a SNAPSHOT that nobody has deployed or downloaded for {UNUSED_DAYS} days.</li>
          <li>Remove a SNAPSHOT once its release exists.</li>
          <li>Keep the newest {BUILDS_MAX} builds of a SNAPSHOT after it is deployed.</li>
        </ul>
        <Loaded from={preview}>{(report) => <CleanupPreview report={report} />}</Loaded>
        <p class="faint small">
          Cleanup runs once a day, for the first time within ten minutes. You can change the rules
          on the page of <Link href={href`/repositories/${repository}`}>{repository}</Link>.
        </p>
      </Form>
    </Dialog>
  )
}
