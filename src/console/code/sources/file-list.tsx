import { useState } from 'preact/hooks'
import { Link } from 'wouter-preact'
import { Empty } from '../../components/feedback.tsx'
import { Field } from '../../components/form.tsx'
import { Card } from '../../components/page.tsx'
import { Table } from '../../components/table.tsx'

type Props = { readonly files: readonly string[]; readonly hrefOf: (path: string) => string }

/** Up to this many files are listed without their directories in between, which saves clicks. */
const FLAT_FILES_MAX = 40

/** Lists the packages and files below a directory, or the files that match a filter. */
export function FileList({ files, hrefOf }: Props) {
  const [filter, setFilter] = useState('')
  const matches = files.filter((path) => path.toLowerCase().includes(filter))
  const isFlat = filter !== '' || files.length <= FLAT_FILES_MAX
  const packageOrFile = (path: string) => path.slice(0, path.lastIndexOf('/') + 1) || path
  const rows = isFlat ? matches : [...new Set(files.map(packageOrFile))]
  const cell = (path: string) => (
    <Link class="mono anywhere" href={hrefOf(path)}>
      {path}
    </Link>
  )
  return (
    <Card>
      <Field
        label="Find a file"
        name="filter"
        type="search"
        onInput={({ currentTarget }) => setFilter(currentTarget.value.trim().toLowerCase())}
      />
      <Table
        label="Files"
        columns={[{ title: 'Name', cell }]}
        rows={rows}
        keyOf={(path) => path}
        empty={<Empty title="No files found" />}
      />
    </Card>
  )
}
