import { useRef, useState } from 'preact/hooks'
import { OSV_EXPORT_URL, updateWarnings } from '../../../api-types/advisories-text.ts'
import type {
  AdvisoryUpdate,
  downloadAdvisories,
  getAdvisoryStatus,
} from '../../../api-types/advisory-methods.ts'
import { showCount } from '../../../base/text.ts'
import { callRepository, queryOf, request } from '../../api/client.ts'
import { readResult } from '../../api/progress.ts'
import { useSession } from '../../api/session.ts'
import { useLoad } from '../../api/use-load.ts'
import { DialogButton } from '../../components/dialog.tsx'
import { Loaded } from '../../components/feedback.tsx'
import { Checkbox, Field, type FormValues, Select } from '../../components/form.tsx'
import { toast } from '../../components/toast.tsx'
import { announceWarnings } from '../../components/warning-list.tsx'

type LoadProps = { readonly onLoaded: () => void }

/** Renders the button that loads or updates the advisories. Only administrators see it. */
export function LoadAdvisoriesButton({ onLoaded }: LoadProps) {
  const file = useRef<File>()
  if (!useSession().may('administer')) return null
  const load = async (values: FormValues) => {
    const force = values.isChecked('force') || undefined
    const url = values.optional('url')
    const update =
      url === undefined
        ? await upload(file.current, force)
        : await callRepository<typeof downloadAdvisories>('download-advisories', {
            url,
            daily: values.isChecked('daily'),
            force,
          })
    toast(`Loaded ${showCount(update.advisories.records, 'advisory', 'advisories')}.`)
    announceWarnings(updateWarnings(update))
    onLoaded()
  }
  return (
    <DialogButton text="Load advisories" title="Load advisories" submit="Load" onSubmit={load}>
      <SourceFields
        onFile={(selectedFile) => {
          file.current = selectedFile
        }}
      />
      <Checkbox
        name="force"
        label="Load even if the new set has far fewer advisories than the current set"
      />
    </DialogButton>
  )
}

const SOURCES = [
  { value: 'url', label: 'The server downloads them' },
  { value: 'file', label: 'A file on this computer' },
]

function SourceFields({ onFile }: { readonly onFile: (file: File | undefined) => void }) {
  const [source, setSource] = useState('url')
  const status = useLoad(
    (signal) => callRepository<typeof getAdvisoryStatus>('advisory-status', {}, signal),
    [],
  )
  return (
    <>
      <Select name="source" label="Source" options={SOURCES} value={source} onChange={setSource} />
      {source === 'file' ? (
        <Field
          name="file"
          label="File"
          type="file"
          accept=".zip"
          required
          hint="OSV's export for Maven, all.zip."
          onChange={({ currentTarget }) => onFile(currentTarget.files?.[0])}
        />
      ) : (
        <Loaded from={status}>
          {({ url = OSV_EXPORT_URL, advisories }) => (
            <>
              <Field name="url" label="URL" type="url" required defaultValue={url} />
              <Checkbox
                name="daily"
                label="Download them every day"
                defaultChecked={advisories?.isDaily ?? true}
              />
            </>
          )}
        </Loaded>
      )}
    </>
  )
}

async function upload(file: File | undefined, force: true | undefined): Promise<AdvisoryUpdate> {
  if (file === undefined) throw new Error('Choose a file or a URL.')
  const path = `/api/v1/advisories${queryOf({ name: file.name, force })}`
  const response = await request(path, { method: 'PUT', body: file })
  return (await readResult(response)) as AdvisoryUpdate
}
