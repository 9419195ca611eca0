using OrleansGeo.Samples.Walks;
using OrleansGeo.Sdk;

// A silo of an application that counts steps. Each region runs this program, with its own connection string.
var builder = WebApplication.CreateBuilder(args);
builder.Logging.SetMinimumLevel(LogLevel.Warning);
var geo = builder.Configuration.GetConnectionString("geo")!;

builder.UseOrleans(silo => silo.UseOrleansGeo(geo).AddGeoStreams("walks"));
builder.Services.Configure<ReminderOptions>(reminders => reminders.MinimumReminderPeriod = Walker.Day);

var app = builder.Build();
app.MapPost("/walkers/{name}", (string name, int steps, IGrainFactory grains) => grains.GetGrain<IWalker>(name).WalkAsync(steps));
app.MapGet("/walkers/{name}", (string name, IGrainFactory grains) => grains.GetGrain<IWalker>(name).GetAsync());
app.MapGet("/board", (IGrainFactory grains) => grains.GetGrain<IBoard>(Board.World).GetAsync());
app.MapGet("/", () => "This silo is running.\n");
await app.RunAsync();
