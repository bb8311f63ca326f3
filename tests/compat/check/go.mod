module compat/check

go 1.27.0
