import { useState } from 'preact/hooks'
import { useLocation } from 'wouter-preact'
import { formatGav, type Gav, isSnapshot } from '../../../maven/model/index.ts'
import { ApiError } from '../../api/api-error.ts'
import { sendForm } from '../../api/send-form.ts'
import { useSession } from '../../api/session.ts'
import { useAction } from '../../api/use-action.ts'
import type { Loading } from '../../api/use-load.ts'
import { Button } from '../../components/button.tsx'
import { Notice, ProblemNotice } from '../../components/feedback.tsx'
import { Checkbox, Field, Form, type FormValues, Select } from '../../components/form.tsx'
import { Card, Page } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { toast } from '../../components/toast.tsx'
import { showBytes, showCount } from '../../format.ts'
import { href } from '../../location.ts'
import { AFTER_UPLOAD } from '../artifact/claim-notice.tsx'
import { artifactHref } from '../links.ts'
import { useRepositories, type VisibleRepository } from '../repositories.tsx'
import { DropZone } from './drop-zone.tsx'
import { parseFileName } from './file-name.ts'
import { type DescribedFile, type Guess, guessProject, matchingProject } from './project.ts'
import { reviewUpload } from './review.ts'
import { type Asset, isPom, uploadForm } from './upload-form.ts'

/** A selected file, with the user's corrections to its classifier and extension. */
type ChosenFile = { readonly file: File; readonly classifier?: string; readonly extension?: string }

type Row = Asset & { readonly content: File }

export function Upload() {
  const [chosen, setChosen] = useState<readonly ChosenFile[]>([])
  const repositories = useRepositories()
  const [guess, setGuess] = useState<Guess>()
  const [enteredCoordinates, setEnteredCoordinates] = useState<Partial<Gav>>({})
  const choose = useAction(async (next: readonly ChosenFile[]) => {
    const guessed = await guessProject(next.map(({ file }) => file))
    // What was typed corrects one guess, and does not apply to the files of another project.
    const isSameProject = guess && formatGav(guess.project) === formatGav(guessed.project)
    if (!isSameProject) setEnteredCoordinates({})
    setGuess(guessed)
    setChosen(next)
  })
  const add = (files: File[]) => {
    const kept = chosen.filter(({ file }) => files.every(({ name }) => name !== file.name))
    void choose.run([...kept, ...files.map((file) => ({ file }))])
  }
  const correct = (file: File, change: Omit<ChosenFile, 'file'>) =>
    setChosen(chosen.map((each) => (each.file === file ? { ...each, ...change } : each)))
  const remove = (file: File) => choose.run(chosen.filter((each) => each.file !== file))

  const project = {
    groupId: '',
    artifactId: '',
    version: '',
    ...guess?.project,
    ...enteredCoordinates,
  }
  const rows = chosen.map(({ file, ...corrected }): Row => {
    const { classifier, extension } = parseFileName(file.name, guess?.project.version)
    return { content: file, classifier, extension, ...corrected }
  })
  return (
    <Page
      title="Upload"
      description="Upload the files of one version. The same rules apply as for mvn deploy."
    >
      <DropZone isSmall={rows.length > 0} onFiles={add} />
      <ProblemNotice problem={choose.problem} />
      {rows.length > 0 && (
        <>
          <Card>
            <Table
              label="Files"
              columns={fileColumns(correct, remove)}
              rows={rows}
              keyOf={({ content }) => content.name}
            />
          </Card>
          <Card>
            {guess?.doubt && (
              <Notice tone="warning">
                <strong>Check the coordinates:</strong> {guess.doubt}. A fat jar must not be stored
                under the coordinates of a library that it contains.
              </Notice>
            )}
            <TargetForm
              project={project}
              repositories={repositories}
              rows={rows}
              source={guess?.source}
              onChange={(change) => setEnteredCoordinates({ ...enteredCoordinates, ...change })}
            />
          </Card>
        </>
      )}
    </Page>
  )
}

function fileColumns(
  correct: (file: File, change: Omit<ChosenFile, 'file'>) => void,
  remove: (file: File) => void,
): readonly Column<Row>[] {
  const editable = (title: string, key: 'classifier' | 'extension'): Column<Row> => ({
    title,
    cell: (row) => (
      <input
        class="short"
        aria-label={`${title} of ${row.content.name}`}
        value={row[key]}
        onInput={({ currentTarget }) => correct(row.content, { [key]: currentTarget.value.trim() })}
      />
    ),
  })
  return [
    { title: 'File', cell: ({ content }) => <span class="anywhere">{content.name}</span> },
    {
      title: 'Size',
      kind: 'number',
      isOptional: true,
      cell: ({ content }) => showBytes(content.size),
    },
    editable('Classifier', 'classifier'),
    editable('Extension', 'extension'),
    {
      title: 'Actions',
      kind: 'actions',
      cell: ({ content }) => (
        <Button
          kind="quiet"
          icon="close"
          label={`Remove ${content.name}`}
          onClick={() => remove(content)}
        />
      ),
    },
  ]
}

type TargetFormProps = {
  readonly project: Gav
  readonly repositories: Loading<readonly VisibleRepository[]>
  readonly rows: readonly Row[]
  readonly source: DescribedFile | undefined
  readonly onChange: (change: Partial<Gav>) => void
}

/** Renders the form for the coordinates and target repository, and uploads the files on submit. */
function TargetForm({ project, repositories, rows, source, onChange }: TargetFormProps) {
  const [, navigate] = useLocation()
  const { maySomewhere } = useSession()
  const [selectedRepository, selectRepository] = useState<string>()
  const [fractionSent, setFractionSent] = useState<number>()
  const writable = (repositories.value ?? [])
    .filter(({ name, type }) => type === 'hosted' && maySomewhere('deploy', { repository: name }))
    .map(({ name }) => name)
  const defaultRepository = isSnapshot(project.version) ? 'snapshots' : 'releases'

  const pom = matchingProject(source, project)?.pom
  const [isPlain, setPlain] = useState(false)
  const embeddedPom = pom && !isPlain ? new Blob([Uint8Array.from(pom)]) : undefined
  const review = ({ text, isChecked }: FormValues) =>
    reviewUpload({
      gav: project,
      repository: text('repository'),
      assets: rows,
      source: isPlain && !source?.isPom ? undefined : source,
      addsPom: isChecked('pom'),
    })
  const send = async (values: FormValues) => {
    const addsPom = values.isChecked('pom')
    const assets: Asset[] = [...rows]
    if (addsPom && embeddedPom) {
      assets.push({ content: embeddedPom, classifier: '', extension: 'pom' })
    }
    const generatesPom = addsPom && embeddedPom === undefined
    const form = uploadForm(project, assets, generatesPom)
    const repository = values.text('repository')
    const path = href`/service/rest/v1/components?repository=${repository}`
    const { isUnchanged } = await sendForm(path, form, setFractionSent)
      .catch((cause: ApiError) => Promise.reject(withFileNames(cause, rows)))
      .finally(() => setFractionSent(undefined))
    const files = showCount(rows.length, 'file')
    toast(
      isUnchanged
        ? `${repository} already has the same ${files}`
        : `Stored ${files} in ${repository}`,
    )
    navigate(artifactHref(project, project.version), { state: AFTER_UPLOAD })
  }
  const field = (label: string, key: keyof Gav, placeholder: string) => (
    <Field
      label={label}
      name={key}
      placeholder={placeholder}
      value={project[key]}
      onInput={({ currentTarget }) => onChange({ [key]: currentTarget.value.trim() })}
      required
    />
  )
  return (
    <Form submit="Upload" review={review} onSubmit={send}>
      <div class="fields">
        {field('Group', 'groupId', 'com.acme')}
        {field('Artifact', 'artifactId', 'my-app')}
        {field('Version', 'version', '1.0')}
        <Select
          label="Repository"
          name="repository"
          options={writable}
          value={selectedRepository ?? defaultRepository}
          onChange={selectRepository}
        />
      </div>
      {!rows.some(isPom) && (
        <Checkbox
          name="pom"
          label={embeddedPom ? 'Add the POM that is in the jar' : 'Add a POM without dependencies'}
          // Default to off if all files have a classifier, such as `sources`: their version usually
          // has a POM already.
          defaultChecked={rows.some(({ classifier }) => classifier === '')}
        />
      )}
      {pom && !rows.some(isPom) && (
        <div>
          <Button kind="quiet" onClick={() => setPlain(!isPlain)}>
            Use {isPlain ? "the jar's POM" : 'a plain POM'} instead
          </Button>
        </div>
      )}
      <ProblemNotice problem={repositories.problem} onRetry={repositories.reload} />
      {fractionSent !== undefined && <progress aria-label="Sent" value={fractionSent} />}
    </Form>
  )
}

/** Replaces form field names such as `maven2.asset1` in an error with the matching file names. */
function withFileNames({ problem }: ApiError, rows: readonly Row[]): ApiError {
  const detail = problem.detail.replace(
    /maven2\.(?:asset(\d+)|generate-pom)?/g,
    (field, assetNumber) => {
      // In other fields, such as `maven2.version`, only the prefix is matched and removed.
      if (field === 'maven2.') return ''
      const row = assetNumber === undefined ? undefined : rows[Number(assetNumber) - 1]
      return row?.content.name ?? 'the added POM'
    },
  )
  return new ApiError({ ...problem, detail })
}
