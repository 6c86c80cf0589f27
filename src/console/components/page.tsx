/** The frames of a page's content. */
import type { ComponentChildren } from 'preact'
import { useEffect } from 'preact/hooks'
import { Link } from 'wouter-preact'

export type Crumb = { readonly label: string; readonly href: string }

type PageProps = {
  /** The heading, and the title of the tab. */
  readonly title: string
  /** Beside the heading, such as a badge. */
  readonly status?: ComponentChildren
  readonly description?: ComponentChildren
  /** The pages above this one. */
  readonly crumbs?: readonly Crumb[]
  readonly actions?: ComponentChildren
  readonly children?: ComponentChildren
}

export function Page({ title, status, description, crumbs = [], actions, children }: PageProps) {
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
      {children}
    </div>
  )
}

type CardProps = {
  readonly title?: string
  readonly actions?: ComponentChildren
  readonly children: ComponentChildren
}

/** A table that is its direct child reaches to its edges. */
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

/** Names with their values. Those whose value is undefined are left out. */
export function Facts({ facts }: { readonly facts: Readonly<Record<string, ComponentChildren>> }) {
  const known = Object.entries(facts).filter(([, value]) => value !== undefined)
  return (
    <dl class="facts">
      {known.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  )
}
