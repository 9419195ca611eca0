// Switches between the light and the dark theme. The browser keeps the choice.
'use strict';
const theme = document.documentElement.dataset;
theme.theme = localStorage.getItem('theme') ?? (matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light');
$('#theme').addEventListener('click', () => localStorage.setItem('theme', theme.theme = theme.theme === 'dark' ? 'light' : 'dark'));
