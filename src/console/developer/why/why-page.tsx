import { useState } from 'preact/hooks'
import { explainWithoutArtifact } from '../../../safeguards/build-log/advice.ts'
import { type BuildLog, readBuildLog } from '../../../safeguards/build-log/read-log.ts'
import { CodeBlock } from '../../components/code.tsx'
import { FieldError } from '../../components/field-errors.ts'
import { Form, type FormValues, TextArea } from '../../components/form.tsx'
import { Card, Page } from '../../components/page.tsx'
import { LogReason } from './access-reasons.tsx'
import { WhyCard } from './why-card.tsx'

const NO_ARTIFACT =
  "This text names no artifact. Paste the build's whole log, the URL of a file in a repository, or group:artifact:version."

/**
 * Renders a form that explains a pasted build error. A log may contain secrets, so the text is
 * parsed in the browser, and is neither sent to the server nor put in the browser history. The
 * server gets only what the text says about each failed request.
 */
export function WhyPage() {
  // The count is part of the cards' keys, so that submitting the same text again reloads the explanation.
  const [{ log, count }, setSubmission] = useState<{ log?: BuildLog; count: number }>({ count: 0 })
  const explain = ({ text }: FormValues) => {
    const log = readBuildLog(text('error'))
    setSubmission({ log, count: count + 1 })
    if (!log.requests[0] && !explainWithoutArtifact(log)) throw new FieldError('error', NO_ARTIFACT)
  }
  const reason = log && !log.requests[0] && explainWithoutArtifact(log)
  const lines = log ? [...(reason && log.excerpt[1] ? log.excerpt : []), ...log.notes] : []
  return (
    <Page title="Build errors" description="Find out why a build cannot download or deploy.">
      <Card>
        <Form submit="Explain" onSubmit={explain}>
          <TextArea
            name="error"
            label="Error message, URL or coordinates"
            placeholder="Could not find artifact com.acme:app:jar:1.0 in …"
            hint="From Maven, Gradle or sbt. A whole log is best. It stays in your browser."
            rows={5}
            required
          />
        </Form>
      </Card>
      {log?.requests.map((request, index) => (
        <WhyCard key={`${count} ${index}`} request={request} />
      ))}
      {log && (reason || lines[0]) && (
        <Card title="What the log shows">
          <div class="stack tight anywhere">
            {reason && <LogReason failure={log.other} text={reason} />}
            {lines[0] && <CodeBlock text={lines.join('\n')} label="these lines" />}
          </div>
        </Card>
      )}
    </Page>
  )
}
