module kttest

go 1.27.0
