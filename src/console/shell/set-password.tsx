import { useLocation } from 'wouter-preact'
import type { setPassword } from '../../api-types/local-users.ts'
import { parsePasswordLink } from '../../base/password-link.ts'
import { clearTextWarning } from '../../safeguards/credentials.ts'
import { call } from '../api/client.ts'
import { storeToken } from '../api/stored-token.ts'
import { Empty } from '../components/feedback.tsx'
import { Field, Form, type FormValues } from '../components/form.tsx'
import { NewPasswordFields, newPasswordOf } from '../components/new-password.tsx'
import { Card, Page } from '../components/page.tsx'
import { WarningList } from '../components/warning-list.tsx'
import { NODE_URL } from '../location.ts'

/**
 * Renders the page behind a local user's password link. Opening the page does not consume the link,
 * because mail scanners open links too.
 */
export function SetPassword() {
  const [, navigate] = useLocation()
  const link = parsePasswordLink(location.href)
  if (link === undefined) {
    return (
      <Page title="Set your password">
        <Empty title="This link is incomplete">
          Copy the whole link, or ask an administrator for a new link.
        </Empty>
      </Page>
    )
  }
  const { username, code } = link
  const submit = async (values: FormValues) => {
    const options = { body: { username, code, password: newPasswordOf(values) }, token: null }
    const { token } = await call<typeof setPassword>('POST', '/sign-in/new-password', options)
    // The tokens page needs no grant, and creating a token is a new user's next step.
    navigate('/tokens', { replace: true })
    storeToken(token)
  }
  return (
    <div class="sign-in">
      <Page title="Set your password">
        <Card>
          <Form submit="Set password and sign in" onSubmit={submit}>
            <Field
              label="User name"
              name="username"
              autocomplete="username"
              value={username}
              readOnly
            />
            <NewPasswordFields />
            <WarningList warnings={[clearTextWarning(NODE_URL)]} />
          </Form>
        </Card>
      </Page>
    </div>
  )
}
