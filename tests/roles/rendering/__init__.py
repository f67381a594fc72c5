"""Tests of the rendering of formulas and code."""
