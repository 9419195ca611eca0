using System.Diagnostics.Metrics;
using OrleansGeo.Membership;

namespace OrleansGeo.Tests.Membership.Register;

/// <summary>The metrics of a silo about the databases of its register, which an alert uses.</summary>
public sealed class AcceptorMetricsTests
{
    [Fact]
    public async Task Refused_acceptor_is_reported_as_unfit_until_it_counts_again()
    {
        var set = AcceptorIdentity.SetOf("metrics", ["fit-1", "fit-2", "fit-3"]);
        var acceptors = set.Select(static identity => new InMemory(identity)).ToArray();
        var fit = new Dictionary<string, int>(StringComparer.Ordinal);
        using var listener = new MeterListener
        {
            InstrumentPublished = static (instrument, listener) =>
            {
                if (instrument.Name == "orleansgeo.membership.acceptor.fit")
                {
                    listener.EnableMeasurementEvents(instrument);
                }
            },
        };
        listener.SetMeasurementEventCallback<int>((_, value, tags, _) =>
        {
            // Ignore the acceptors of other tests in this process.
            if (tags[0].Value is string name && name.StartsWith("fit-", StringComparison.Ordinal))
            {
                fit[name] = value;
            }
        });
        listener.Start();
        using var client = new RegisterClient(acceptors, new(), TimeProvider.System, new(7), static (_, _, _) => { });

        acceptors[1].State = null;
        await client.ReadAsync(TestContext.Current.CancellationToken);
        Assert.Equal([1, 0, 1], acceptors.Select(acceptor => fit[acceptor.Identity.Acceptor]));

        acceptors[1].State = AcceptorState.New(set[1]);
        await client.ReadAsync(TestContext.Current.CancellationToken);
        Assert.Equal([1, 1, 1], acceptors.Select(acceptor => fit[acceptor.Identity.Acceptor]));
    }

    private sealed class InMemory(AcceptorIdentity identity) : IAcceptor
    {
        public AcceptorIdentity Identity => identity;

        public AcceptorState? State { get; set; } = AcceptorState.New(identity);

        public Task<AcceptorReply> AskAsync(AcceptorRequest request, CancellationToken cancellation)
        {
            (State, var reply) = Acceptor.Handle(State, identity, request, 1);
            return Task.FromResult(reply);
        }

        public Task<bool> SeatAsync(AcceptorState state, CancellationToken cancellation) => Task.FromResult(false);
    }
}
