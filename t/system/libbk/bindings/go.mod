module scenario

go 1.27

require bk.example/bk v0.0.0

replace bk.example/bk => ../../../../lib/api/go
