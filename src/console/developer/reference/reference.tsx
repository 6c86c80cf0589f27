import { useState } from 'preact/hooks'
import { request } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'
import { useLoad } from '../../api/use-load.ts'
import { CodeBlock } from '../../components/code.tsx'
import { DownloadLink } from '../../components/download-link.tsx'
import { Badge, Empty, Loaded, type Tone } from '../../components/feedback.tsx'
import { Icon } from '../../components/icon.tsx'
import { Card, Facts, Page } from '../../components/page.tsx'
import { useQueryParameter } from '../../location.ts'
import {
  type Content,
  curlCommand,
  type OpenApi,
  type Operation,
  operationsOf,
  showSchema,
} from './openapi.ts'

const OPENAPI_PATH = '/api/v1/openapi.json'

/** Shows the API reference, generated from the OpenAPI document of this node and its services. */
export function Reference() {
  const [filter, setFilter] = useQueryParameter('filter')
  const loading = useLoad<OpenApi>(
    async (signal) => (await request(OPENAPI_PATH, { signal })).json(),
    [],
  )
  return (
    <Page
      title="API"
      status={loading.value && <Badge>{loading.value.info.version}</Badge>}
      description="The management API, which the console and the aether command use. Errors are returned as application/problem+json."
      actions={
        <DownloadLink class="button" path={OPENAPI_PATH} fileName="openapi.json">
          <Icon name="download" /> OpenAPI
        </DownloadLink>
      }
    >
      <input
        type="search"
        aria-label="Filter requests"
        placeholder="Filter by path or description"
        value={filter}
        onInput={(event) => setFilter(event.currentTarget.value)}
      />
      <Loaded from={loading}>
        {(document) => <Operations document={document} filter={filter} />}
      </Loaded>
    </Page>
  )
}

function Operations({ document, filter }: { readonly document: OpenApi; readonly filter: string }) {
  const words = filter.toLowerCase().split(/\s+/)
  const matching = operationsOf(document).filter(({ method, path, summary }) =>
    words.every((word) => `${method} ${path} ${summary}`.toLowerCase().includes(word)),
  )
  if (matching.length === 0)
    return <Empty title="No matching requests">Try a keyword such as “token” or “search”.</Empty>
  const byTag = [...Map.groupBy(matching, ({ tags }) => tags[0] ?? '')]
  return (
    <>
      {byTag
        .sort(([a], [b]) => a.localeCompare(b))
        .map(([tag, operations]) => (
          <Card key={tag} title={tag}>
            <div class="operations">
              {operations.map((operation) => (
                <Entry key={operation.operationId} operation={operation} document={document} />
              ))}
            </div>
          </Card>
        ))}
    </>
  )
}

const TONES: Readonly<Record<string, Tone>> = { GET: 'info', POST: 'good', DELETE: 'bad' }

type EntryProps = { readonly operation: Operation; readonly document: OpenApi }

function Entry({ operation, document }: EntryProps) {
  const [isOpen, setOpen] = useState(false)
  const { method, path, summary } = operation
  return (
    <details onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>
        <Badge tone={TONES[method] ?? 'warning'}>{method}</Badge>
        <code>{path}</code>
        <span class="faint">{summary}</span>
      </summary>
      {isOpen && <Description operation={operation} document={document} />}
    </details>
  )
}

function Description({ operation, document }: EntryProps) {
  const { parameters, requestBody, responses } = operation
  const statusResponses = Object.entries(responses).filter(([status]) => status !== 'default')
  const parameterItems = parameters.map(({ name, required, schema, in: place }) => (
    <div key={name}>
      <code>
        {name}
        {required ? '' : '?'}: {showSchema(schema, document)}
      </code>{' '}
      <span class="faint">in the {place}</span>
    </div>
  ))
  return (
    <div class="stack tight">
      <Facts
        facts={{
          Right: operation['x-aether-right'].join(' or '),
          'In the audit log': operation['x-aether-audit'],
          Parameters: parameterItems.length === 0 ? undefined : parameterItems,
        }}
      />
      <CodeBlock text={curlCommand(operation, useSession().publicUrl)} label="the command" />
      <div class="columns">
        {requestBody && <Body title="Request" content={requestBody.content} document={document} />}
        {statusResponses.map(([status, { description, content }]) => (
          <Body
            key={status}
            title={`${status} ${description}`}
            content={content}
            document={document}
          />
        ))}
      </div>
    </div>
  )
}

type BodyProps = {
  readonly title: string
  readonly content: Content | undefined
  readonly document: OpenApi
}

function Body({ title, content = {}, document }: BodyProps) {
  const [mediaType = 'no content', media] = Object.entries(content)[0] ?? []
  const schema = media?.schema
  return (
    <div class="stack tight">
      <h3>
        {title} <span class="faint small">{mediaType}</span>
      </h3>
      {schema && <CodeBlock text={showSchema(schema, document)} label={`the schema of ${title}`} />}
    </div>
  )
}
