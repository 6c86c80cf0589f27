import type { RefObject } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'

/**
 * Returns a ref that makes an element keyboard-focusable while its content overflows. Safari does
 * not do this automatically.
 */
export function useScrollFocus<Scroller extends HTMLElement>(): RefObject<Scroller> {
  const ref = useRef<Scroller>(null)
  useLayoutEffect(() => {
    const element = ref.current
    if (element === null) return undefined
    const observer = new ResizeObserver(() => {
      const { scrollWidth, clientWidth, scrollHeight, clientHeight } = element
      if (scrollWidth > clientWidth || scrollHeight > clientHeight) element.tabIndex = 0
      else element.removeAttribute('tabindex')
    })
    observer.observe(element)
    return () => observer.disconnect()
  })
  return ref
}
