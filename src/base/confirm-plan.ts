/** What clients know of plans. `plan.ts` is the server's side. */

export const OUTDATED_PLAN = {
  kind: 'outdated-plan',
  detail: 'Nothing was done, because something has changed since the preview. Review it again.',
} as const

export type Preview = { readonly plan?: string | undefined }
