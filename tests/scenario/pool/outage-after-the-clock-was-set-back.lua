return scenario "the incidents have an outage that comes after the controller's clock was set back" {
    at(110, jump_clock("controller", -2563.2)),
    at(230, lose_share()),
    at(290, restore_share()),
    expect.never "a broken promise",
    ends(360),
}
