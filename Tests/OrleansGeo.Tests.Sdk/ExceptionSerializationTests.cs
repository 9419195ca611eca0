using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using OrleansGeo.Sdk;
using OrleansGeo.Tables;

namespace OrleansGeo.Tests.Sdk;

/// <summary>Exceptions travel from a silo with a client to a caller that has no configuration for them.</summary>
public sealed class ExceptionSerializationTests : IDisposable
{
    private readonly ServiceProvider _caller = new ServiceCollection().AddSerializer().BuildServiceProvider();
    private readonly ServiceProvider _silo;

    public ExceptionSerializationTests()
    {
        var services = new ServiceCollection().AddSerializer();
        services.AddGeoClient(null);
        _silo = services.BuildServiceProvider();
    }

    public void Dispose()
    {
        _caller.Dispose();
        _silo.Dispose();
    }

    [Fact]
    public void Every_exception_keeps_its_type_error_and_cost()
    {
        var facts = ImmutableSortedDictionary<string, string>.Empty.Add("region", "mars");
        var meta = ResponseMeta.Local(3) with { RoundTrips = 2 };
        GeoException[] all =
        [
            .. Enum.GetValues<GeoErrorKind>().Select(kind => GeoException.Of(new(kind, "code", "why", "field", 20, facts), meta, "id")),
            GeoException.Of(new(GeoErrorKind.Conflict, "transaction-lost", "why", Facts: facts), meta, null),
            new GeoMappingException(typeof(City), "Name", "name", "why"),
        ];
        Assert.Empty(typeof(GeoException).Assembly.GetTypes().Where(static type => type.IsSubclassOf(typeof(GeoException)))
            .Except(all.Select(static one => one.GetType())));
        foreach (var sent in all)
        {
            var received = Send(sent);
            Assert.Equal((sent.GetType(), sent.Message), (received.GetType(), received.Message));
            Assert.Equal(sent.Error with { Facts = null }, received.Error with { Facts = null });
            Assert.Equal(sent.Error.Facts?.GetValueOrDefault("region"), received.Error.Facts?.GetValueOrDefault("region"));
            Assert.Equal(sent.Meta.RoundTrips, received.Meta.RoundTrips);
        }
    }

    [Fact]
    public void Exceptions_keep_their_own_properties_also_as_inner_exceptions()
    {
        var unknown = GeoException.Of(new(GeoErrorKind.OutcomeUnknown, "outcome-unknown", "why"), ResponseMeta.Local(), "id");
        var inner = Send(new InvalidOperationException("outer", unknown)).InnerException;
        Assert.Equal("id", Assert.IsType<GeoOutcomeUnknownException>(inner).RequestId);
        var mapping = Send(new GeoMappingException(typeof(City), "Name", null, "why", new FormatException("cause")));
        Assert.Equal((typeof(City), "Name", null), (mapping.RowType, mapping.Property, mapping.Column));
        Assert.Equal("cause", mapping.InnerException?.Message);
    }

    private T Send<T>(T exception)
        where T : Exception
    {
        var bytes = _silo.GetRequiredService<Serializer>().SerializeToArray<Exception>(exception);
        return (T)_caller.GetRequiredService<Serializer>().Deserialize<Exception>(bytes)!;
    }
}
