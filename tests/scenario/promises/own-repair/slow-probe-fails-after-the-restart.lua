-- The probe's first result after the restart comes after the warm-up.
return scenario "a restart has failed although its probe answers late" {
    at(110, slow_service("server01", "shop.service")),
    at(220, lose_backend("server01", "shop.service")),
    expect.never "a broken promise",
    ends(1000),
}
