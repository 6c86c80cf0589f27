import { useState } from 'preact/hooks'
import { Link } from 'wouter-preact'
import { describeView } from '../../api-types/any-grant.ts'
import type {
  createOwnToken,
  listOwnTokens,
  Role,
  revokeOwnToken,
  rotateOwnToken,
  rotateOwnTokenWithOverlap,
  Token,
} from '../../api-types/tokens.ts'
import { DAY_MS } from '../../base/duration.ts'
import { shellWord } from '../../base/shell-word.ts'
import { ADMIN_TOKEN_IN_BUILDS } from '../../safeguards/credentials.ts'
import { describePermission } from '../../slice/principal.ts'
import { RotateButton } from '../admin/components/rotate-button.tsx'
import { SecretDialog } from '../admin/components/secret-dialog.tsx'
import { TokenExpiry, TokenUse } from '../admin/components/token-use.tsx'
import { type ApiResponse, call } from '../api/client.ts'
import { useSession } from '../api/session.ts'
import { useLoad } from '../api/use-load.ts'
import { CodeBlock } from '../components/code.tsx'
import { DialogButton } from '../components/dialog.tsx'
import { Badge, Empty, Loaded } from '../components/feedback.tsx'
import { Field, type FormValues, Select } from '../components/form.tsx'
import { Card, Page } from '../components/page.tsx'
import { type Column, Table } from '../components/table.tsx'
import { Time } from '../components/time.tsx'
import { toast } from '../components/toast.tsx'
import { WarningList } from '../components/warning-list.tsx'
import { href } from '../location.ts'
import { BuildSetup } from './build-setup.tsx'
import { ChangePassword } from './change-password.tsx'

type CreatedTokenResponse = ApiResponse<typeof createOwnToken>

export function OwnTokens() {
  const { name, me, may } = useSession()
  if (me.loginToken !== undefined) return <PersonalTokens current={me.loginToken} />
  return (
    <Page title="My tokens">
      <Card>
        <Empty title={`You are signed in with a token, as ${name.replace(/^user:/, '')}`}>
          Sign in as a user to manage personal tokens.{' '}
          {may('administer') ? (
            <Link href="/access/tokens">Create a token for builds.</Link>
          ) : (
            'Builds can use this token too.'
          )}
        </Empty>
      </Card>
      <Card title="Use this server in your builds">
        <BuildSetup />
      </Card>
      <OwnPermissions />
    </Page>
  )
}

/** Lists the user's personal tokens. `current` is the name of this browser's sign-in token. */
function PersonalTokens({ current }: { readonly current: string }) {
  const tokenList = useLoad(
    (signal) => call<typeof listOwnTokens>('GET', '/me/tokens', { signal }),
    [],
  )
  const [created, setCreated] = useState<CreatedTokenResponse>()
  const showCreated = (token: CreatedTokenResponse) => {
    setCreated(token)
    tokenList.reload()
  }
  return (
    <Page
      title="My tokens"
      description="Tokens for your builds. They never have more permissions than you, and stop working when your account is disabled or removed."
      actions={
        <>
          {tokenList.value?.isLocalUser && <ChangePassword onChanged={tokenList.reload} />}
          <NewToken onCreated={showCreated} />
        </>
      }
    >
      <Loaded from={tokenList}>
        {({ tokens }) => (
          <Card>
            <Table
              label="Tokens"
              columns={tokenColumns(current, tokenList.reload, showCreated)}
              rows={tokens}
              isStacked
              keyOf={({ name }) => name}
            />
          </Card>
        )}
      </Loaded>
      <OwnPermissions />
      {created && <CreatedToken created={created} onClose={() => setCreated(undefined)} />}
    </Page>
  )
}

function tokenColumns(
  current: string,
  onRevoked: () => void,
  onRotated: (token: CreatedTokenResponse) => void,
): readonly Column<Token>[] {
  const rotate = async (name: string, overlapMs: number) => {
    const params = { name }
    onRotated(
      await (overlapMs === 0
        ? call<typeof rotateOwnToken>('POST', '/me/tokens/{name}/rotate', { params })
        : call<typeof rotateOwnTokenWithOverlap>('POST', '/me/tokens/{name}/rotate-with-overlap', {
            params,
            body: { overlapMs },
          })),
    )
  }
  const revoke = async (name: string) => {
    await call<typeof revokeOwnToken>('DELETE', '/me/tokens/{name}', { params: { name } })
    toast(`Revoked ${name}`)
    onRevoked()
  }
  return [
    {
      title: 'Name',
      cell: ({ name }) => (
        <span class="row">
          {name} {name === current && <Badge tone="info">this browser</Badge>}
        </span>
      ),
    },
    { title: 'Permissions', cell: describeTokenPermissions },
    { title: 'Last used', cell: ({ lastUsedMs }) => <Time ms={lastUsedMs} /> },
    { title: 'Expires', cell: (token) => <TokenExpiry of={token} /> },
    {
      title: 'Actions',
      kind: 'actions',
      cell: (token) => {
        const { name, isLogin, lastUsedMs } = token
        if (name === current) return null
        return (
          <>
            {!isLogin && (
              <RotateButton token={token} onConfirm={(overlapMs) => rotate(name, overlapMs)} />
            )}
            <DialogButton
              text="Revoke"
              label={`Revoke ${name}`}
              kind="quiet"
              title={`Revoke ${name}?`}
              submit="Revoke"
              isDangerous
              onSubmit={() => revoke(name)}
            >
              <p>
                The token stops working immediately. <TokenUse lastUsedMs={lastUsedMs} />
              </p>
            </DialogButton>
          </>
        )
      },
    },
  ]
}

function describeTokenPermissions({ isLogin, role, groupIds, repositories }: Token): string {
  if (isLogin) return 'all your permissions'
  const where = repositories && `in ${repositories.join(', ')}`
  return [role, groupIds?.join(', '), where].filter(Boolean).join(' ')
}

function NewToken({ onCreated }: { readonly onCreated: (token: CreatedTokenResponse) => void }) {
  const { maySomewhere } = useSession()
  const roles = [
    { value: 'read', label: 'Read: resolve artifacts', isAvailable: true },
    { value: 'deploy', label: 'Deploy: resolve and publish', isAvailable: maySomewhere('deploy') },
    { value: 'admin', label: 'All your permissions', isAvailable: maySomewhere('delete') },
  ]
  const create = async (values: FormValues) => {
    const days = values.optional('lifetimeMs')
    const body = {
      name: values.text('name'),
      role: values.text('role') as Role,
      groupIds: values.list('groupIds'),
      lifetimeMs: days === undefined ? undefined : Number(days) * DAY_MS,
    }
    onCreated(await call<typeof createOwnToken>('POST', '/me/tokens', { body }))
  }
  return (
    <DialogButton
      text="New token"
      kind="primary"
      icon="plus"
      title="New token"
      submit="Create"
      onSubmit={create}
    >
      <Field
        label="Name"
        name="name"
        placeholder="laptop"
        pattern="[a-z0-9][a-z0-9_\-]*"
        maxLength={63}
        hint="Lowercase letters, digits, - and _"
        required
      />
      <Select
        label="Role"
        name="role"
        value="deploy"
        options={roles.filter(({ isAvailable }) => isAvailable)}
      />
      <Field
        label="Only for these Maven groups"
        name="groupIds"
        placeholder="com.acme.shop"
        hint="Leave empty for all. If you list groupIds, the token can download other dependencies only if everyone who is signed in may."
      />
      <Field
        label="Days until it expires"
        name="lifetimeMs"
        type="number"
        min={1}
        hint="Leave empty for the maximum that this server allows"
      />
    </DialogButton>
  )
}

function CreatedToken({
  created: { token, role, warning },
  onClose,
}: {
  readonly created: CreatedTokenResponse
  readonly onClose: () => void
}) {
  const { publicUrl, may } = useSession()
  const isAdminToken = role === 'admin' && may('administer')
  const variables = [
    `export AETHER_SERVER=${shellWord(publicUrl)}`,
    `export AETHER_TOKEN=${shellWord(token)}`,
  ].join('\n')
  const instructions = (
    <>
      <CodeBlock text={variables} label="the shell variables" />
      <WarningList warnings={[warning, isAdminToken ? ADMIN_TOKEN_IN_BUILDS : undefined]} />
      <BuildSetup token={token} />
    </>
  )
  return (
    <SecretDialog
      title="Your new token"
      secret={token}
      instructions={instructions}
      onClose={onClose}
    />
  )
}

function OwnPermissions() {
  const { permissions, views = [] } = useSession().me
  const descriptions = new Set(permissions.map(describePermission))
  return (
    <Card title="Your permissions">
      {descriptions.size + views.length === 0 && (
        <p class="faint">None yet. Ask an administrator for a grant.</p>
      )}
      <div class="row">
        {[...descriptions].map((description) => (
          <Badge key={description}>{description}</Badge>
        ))}
        {views.map((name) => (
          <Link key={name} href={href`/applications/${name}`}>
            {describeView(name)}
          </Link>
        ))}
      </div>
    </Card>
  )
}
