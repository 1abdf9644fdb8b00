// Renders a configuration with React, and prints what the component has shown.

import { Aviary, sleep } from 'aviary-client'
import { createElement, useSyncExternalStore } from 'react'
import { create } from 'react-test-renderer'

const aviary = new Aviary()
const config = aviary.config('/react', { default: { color: 'blue' } })
const useConfig = () => useSyncExternalStore(config.onChange, () => config.value)

function Color() {
  const { color } = useConfig()
  console.log(color)
  return color
}

async function main() {
  const view = create(createElement(Color))
  for (const color of ['green', 'red']) {
    await aviary.putDocument('/react', { color })
    while (view.toJSON() !== color) await sleep(20)
  }
  view.unmount()
}

main().finally(() => aviary.close())
