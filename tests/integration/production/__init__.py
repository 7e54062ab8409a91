"""One cluster on rented hosts with every kind of data, and a visitor who knows only its domain."""
