import { useState } from 'preact/hooks'
import { type FailedRequest, readFailedRequest } from '../../../safeguards/failed-request.ts'
import { explainLoginLoop } from '../../../safeguards/why.ts'
import { FieldError } from '../../components/field-errors.ts'
import { Form, type FormValues, TextArea } from '../../components/form.tsx'
import { Card, Page } from '../../components/page.tsx'
import { TokensButton } from './access-reasons.tsx'
import { WhyCard } from './why-card.tsx'

const NO_ARTIFACT =
  'This text names no artifact. Paste the lines with “Could not find” or “Could not transfer”, the URL of a file in a repository, or group:artifact:version.'

/**
 * Renders a form that explains a pasted build error. A log may contain secrets, so the text is
 * parsed in the browser, and is neither sent to the server nor put in the browser history.
 */
export function WhyPage() {
  // The count is the card's key, so that submitting the same text again reloads the explanation.
  const [submission, setSubmission] = useState<{ request: FailedRequest; count: number }>()
  const [loginReason, setLoginReason] = useState<string>()
  const explain = ({ text }: FormValues) => {
    const request = readFailedRequest(text('error'))
    const count = (submission?.count ?? 0) + 1
    setSubmission(request && { request, count })
    const reason = request ? undefined : explainLoginLoop(text('error'))
    setLoginReason(reason)
    if (!request && !reason) throw new FieldError('error', NO_ARTIFACT)
  }
  return (
    <Page title="Build errors" description="Find out why a build cannot download or deploy.">
      <Card>
        <Form submit="Explain" onSubmit={explain}>
          <TextArea
            name="error"
            label="Error message, URL or coordinates"
            placeholder="Could not find artifact com.acme:app:jar:1.0 in …"
            hint="From Maven, Gradle or sbt. In a whole log, the first failure is explained."
            rows={5}
            required
          />
        </Form>
      </Card>
      {submission && <WhyCard key={submission.count} request={submission.request} />}
      {loginReason && (
        <Card title="Why a login fails" actions={<TokensButton />}>
          <strong>{loginReason}</strong>
        </Card>
      )}
    </Page>
  )
}
