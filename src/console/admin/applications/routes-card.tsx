import { Link } from 'wouter-preact'
import type { ListedRoute, listRoutes } from '../../../api-types/routes.ts'
import { call } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Badge, Empty, Loaded } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { href } from '../../location.ts'
import { REGULARLY } from '../refresh.ts'

/** Lists the routes of all applications. */
export function RoutesCard() {
  const listing = useLoad(
    (signal) => call<typeof listRoutes>('GET', '/routes', { signal }),
    [],
    REGULARLY,
  )
  return (
    <Card title="Routes">
      <Loaded from={listing}>
        {({ routes }) => (
          <Table
            label="Routes"
            columns={COLUMNS}
            rows={routes}
            keyOf={(route) =>
              `${showRoute(route)} ${route.blueprint} ${route.slice} ${route.source}`
            }
            rowsMax={20}
            empty={NO_ROUTE}
          />
        )}
      </Loaded>
    </Card>
  )
}

export const NO_ROUTE = (
  <Empty title="No routes">
    To send requests to a slice, add <code>requires = ["http-routing"]</code> and a{' '}
    <code>[routing]</code> table to the blueprint.
  </Empty>
)

/** Formats a route in blueprint syntax, such as `GET:shop.example.com/orders/{id}`. */
export function showRoute({
  method,
  host = '',
  path,
}: Pick<ListedRoute, 'method' | 'host' | 'path'>): string {
  const prefix = method === undefined ? '' : `${method}:`
  return `${prefix}${host}${path}`
}

export function showTarget({ slice, call }: Pick<ListedRoute, 'slice' | 'call'>): string {
  return call === undefined ? slice : `${slice}.${call.method}`
}

const COLUMNS: readonly Column<ListedRoute>[] = [
  {
    title: 'Route',
    sortBy: showRoute,
    cell: (route) => (
      <>
        <code>{showRoute(route)}</code> {route.isSuperseded && <Badge>superseded</Badge>}
      </>
    ),
  },
  {
    title: 'Application',
    sortBy: ({ blueprint }) => blueprint,
    cell: ({ blueprint }) => <Link href={href`/applications/${blueprint}`}>{blueprint}</Link>,
  },
  { title: 'Slice', isOptional: true, cell: showTarget },
  {
    title: 'Instances',
    kind: 'number',
    cell: ({ instances, canary }) => {
      const count = instances.length + (canary?.instances.length ?? 0)
      return count === 0 ? <Badge tone="bad">none</Badge> : count
    },
  },
]
