using Microsoft.AspNetCore.Mvc;
using OrleansGeo;
using OrleansGeo.Client;
using OrleansGeo.Samples.Shop;
using OrleansGeo.Tables;

// The web shop of one region. run.sh starts one for each region of the demo.
var builder = WebApplication.CreateBuilder(args);
var demo = builder.Configuration.GetValue("demo-port", 7100);
builder.Logging.SetMinimumLevel(LogLevel.Warning);
builder.Services.AddOrleansGeoClient(options =>
{
    // The shop calls the node of its own region. While this node is lost, it calls the nearest of the others.
    options.Region = builder.Configuration["region"];
    options.Endpoints.Add(new($"http://127.0.0.1:{demo + 1}", "us-east1"));
    options.Endpoints.Add(new($"http://127.0.0.1:{demo + 4}", "us-west1"));
    options.Endpoints.Add(new($"http://127.0.0.1:{demo + 7}", "europe-west1"));
});
var app = builder.Build();

var client = app.Services.GetRequiredService<GeoClient>();
var shop = new WebShop(await client.EnsureDatabaseAsync(
    new("webshop", "us-east1", ["us-east1", "us-west1", "europe-west1"], SurvivalGoal.Region)));
await shop.CreateTablesAsync();

app.Use(async (http, next) =>
{
    try
    {
        await next(http);
    }
    catch (GeoException failure)
    {
        if (failure.Error.Code == "bad-session")
        {
            http.Response.Cookies.Delete("session"); // It is from a cluster that no longer exists.
        }

        var status = failure switch { GeoConditionException => 409, GeoRequestException => 400, _ => 503 };
        await Results.Problem(failure.Message, statusCode: status).ExecuteAsync(http);
    }
});

app.MapGet("/products", shop.ListProductsAsync);
app.MapPost("/customers/{customer}", (string customer, string name) => shop.RegisterAsync(customer, name));
app.MapPut("/carts/{customer}", (string customer, [FromQuery] string[] item) => shop.FillCartAsync(customer, item));
app.MapPost("/orders/{customer}", (string customer, HttpContext http) => InSessionAsync(http, async session =>
{
    if (await shop.OrderAsync(customer, session) is { } order)
    {
        return Results.Ok(order);
    }

    return Results.Problem("Nothing was ordered: the cart is empty or has changed, or a product is sold out.", statusCode: 409);
}));
app.MapGet("/orders/{customer}", (string customer, HttpContext http) =>
    InSessionAsync(http, session => shop.ListOrdersAsync(customer, session)));
await app.RunAsync();

// The cookie continues the session in the next request, whichever shop and node answers it.
static async Task<T> InSessionAsync<T>(HttpContext http, Func<GeoSession, Task<T>> work)
{
    var session = new GeoSession(http.Request.Cookies["session"]);
    var result = await work(session);
    if (session.Token is { } token)
    {
        http.Response.Cookies.Append("session", token, new() { HttpOnly = true });
    }

    return result;
}
