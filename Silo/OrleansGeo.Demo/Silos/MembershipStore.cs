using Microsoft.Extensions.Logging.Abstractions;
using OrleansGeo.Clustering;
using OrleansGeo.Membership;
using OrleansGeo.Primitives;

namespace OrleansGeo.Demo.Silos;

/// <summary>
/// The membership of the silos, with one database per region, as in production. Here the databases are in memory. A region that is cut off
/// reaches only its own database.
/// </summary>
/// <param name="links">The network between the databases and the silos.</param>
/// <param name="clusterId">The id of the cluster.</param>
/// <param name="neighbours">For each region, the id of the network node that represents its database.</param>
public sealed class MembershipStore(WanLinks links, string clusterId, IReadOnlyDictionary<string, NodeId> neighbours)
{
    private const int Dead = (int)Orleans.Runtime.SiloStatus.Dead;

    private readonly ImmutableArray<Database> _databases =
        [.. AcceptorIdentity.SetOf(clusterId, neighbours.Keys).Select(identity => new Database(identity, neighbours[identity.Acceptor]))];

    /// <summary>Prepares the databases for the first silo.</summary>
    public Task FoundAsync() =>
        RegisterSeats.FoundAsync(_databases.Select(static database => new Link(database, null, default, default)), default);

    /// <summary>Declares a crashed silo dead, as a platform does that monitors processes.</summary>
    public async Task DeclareDeadAsync(string name)
    {
        await using var register = Register(static database => new Link(database, null, default, default));
        try
        {
            await register.ChangeAsync(table =>
                table.Rows.Values.FirstOrDefault(row => row.SiloName == name && row.Status != Dead) is { } row
                    ? table.Update(row with { Status = Dead }, row.Tag, table.Version)
                    : null);
        }
        catch (MembershipUnavailableException)
        {
            // The other silos will detect the failure, or the silo itself reports it when it restarts.
        }
    }

    /// <summary>
    /// Returns the membership as a node reaches it over the network. After its silo has ended, the node reaches it despite network cuts.
    /// </summary>
    public MembershipRegister For(NodeId node, CancellationToken ended) =>
        Register(database => new Link(database, links, node, ended));

    private MembershipRegister Register(Func<Database, IAcceptor> reach) => new(
        [.. _databases.Select(reach)],
        new() { Register = new() { AcceptorTimeout = TimeSpan.FromSeconds(2) } },
        TimeProvider.System,
        NullLogger<MembershipRegister>.Instance);

    private sealed class Database(AcceptorIdentity identity, NodeId neighbour)
    {
        private readonly Lock _gate = new();
        private AcceptorState? _state;

        public AcceptorIdentity Identity => identity;

        public NodeId Neighbour => neighbour;

        public AcceptorReply Answer(AcceptorRequest request)
        {
            lock (_gate)
            {
                var (after, reply) = Acceptor.Handle(_state, identity, request, 1);
                _state = after ?? _state;
                return reply;
            }
        }

        public bool Seat(AcceptorState state)
        {
            lock (_gate)
            {
                if (_state is { Refusal: null })
                {
                    return false;
                }

                _state = state;
                return true;
            }
        }
    }

    private sealed class Link(Database database, WanLinks? links, NodeId node, CancellationToken ended) : IAcceptor
    {
        public AcceptorIdentity Identity => database.Identity;

        public async Task<AcceptorReply> AskAsync(AcceptorRequest request, CancellationToken cancellation)
        {
            if (links is not null && !ended.IsCancellationRequested)
            {
                using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, ended);
                try
                {
                    await links.ReachAsync(node, database.Neighbour, either.Token);
                }
                catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
                {
                    // The silo has ended. Let its last change through.
                }
            }

            return database.Answer(request);
        }

        public Task<bool> SeatAsync(AcceptorState state, CancellationToken cancellation) => Task.FromResult(database.Seat(state));
    }
}
