module bk.example/bk

go 1.27
