/** Layout components for page content. */

import { type ComponentChildren, createContext } from 'preact'
import { useContext, useEffect } from 'preact/hooks'
import { Link } from 'wouter-preact'
import { type TabLink, TabLinks } from './tabs.tsx'

export type Crumb = { readonly label: string; readonly href: string }

/** The pages that share the current page's sidebar entry. They appear below its heading. */
export const PageTabs = createContext<readonly TabLink[]>([])

type PageProps = {
  /** The page heading, also used as the document title. */
  readonly title: string
  /** Content shown beside the heading, such as a badge. */
  readonly status?: ComponentChildren
  readonly description?: ComponentChildren
  /** Breadcrumb links to the parent pages. */
  readonly crumbs?: readonly Crumb[]
  readonly actions?: ComponentChildren
  readonly children?: ComponentChildren
}

export function Page({ title, status, description, crumbs = [], actions, children }: PageProps) {
  const tabs = useContext(PageTabs)
  useEffect(() => {
    document.title = `${title} – Aether`
  }, [title])
  return (
    <div class="page">
      <div class="page-head">
        <div>
          {crumbs.length > 0 && (
            <nav class="crumbs" aria-label="Breadcrumb">
              {crumbs.map(({ label, href }) => (
                <span key={href}>
                  <Link href={href}>{label}</Link>
                </span>
              ))}
            </nav>
          )}
          <div class="row">
            <h1>{title}</h1>
            {status}
          </div>
          {description && <p class="faint">{description}</p>}
        </div>
        {actions && <div class="row">{actions}</div>}
      </div>
      {tabs.length > 0 && <TabLinks label="Section" tabs={tabs} />}
      {children}
    </div>
  )
}

type CardProps = {
  readonly title?: string
  readonly actions?: ComponentChildren
  readonly children: ComponentChildren
}

/** Renders a card. A table that is a direct child extends to the card's edges. */
export function Card({ title, actions, children }: CardProps) {
  return (
    <section class="card">
      {title !== undefined && (
        <div class="card-head">
          <h2>{title}</h2>
          {actions && <div class="row">{actions}</div>}
        </div>
      )}
      {children}
    </section>
  )
}

/** Renders a list of names and values. Entries whose value is undefined are omitted. */
export function Facts({ facts }: { readonly facts: Readonly<Record<string, ComponentChildren>> }) {
  const entries = Object.entries(facts).filter(([, value]) => value !== undefined)
  return (
    <dl class="facts">
      {entries.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  )
}
