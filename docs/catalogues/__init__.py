"""The generated pages of docs/reference, one module for each subject. docs/generate.py writes them."""
