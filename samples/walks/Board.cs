using Orleans.Streams;
using OrleansGeo.Sdk;

namespace OrleansGeo.Samples.Walks;

internal interface IBoard : IGrainWithStringKey
{
    Task<BoardView> GetAsync();
}

[GenerateSerializer]
internal sealed record Walk(string Walker, long Total);

[GenerateSerializer]
internal sealed record BoardView(long Walks, Dictionary<string, long> Best);

internal sealed record BoardState
{
    public long Walks { get; init; }

    public Dictionary<string, long> Best { get; init; } = [];

    public GeoStreamToken? Last { get; init; }
}

// Counts the walks of all regions, and knows the ten best walkers.
[ImplicitStreamSubscription("walks")]
internal sealed class Board([PersistentState("board")] IPersistentState<BoardState> board) : Grain, IBoard
{
    public const string World = "world";

    public override Task OnActivateAsync(CancellationToken cancellationToken) =>
        this.GetStreamProvider("walks").GetStream<Walk>(StreamId.Create("walks", World)).SubscribeAsync(CountAsync);

    public Task<BoardView> GetAsync() => Task.FromResult(new BoardView(board.State.Walks, board.State.Best));

    private async Task CountAsync(Walk walk, StreamSequenceToken? token)
    {
        // After a failure, events can arrive again. The token is saved with the state, so each one counts once.
        if (token!.CompareTo(board.State.Last) <= 0)
        {
            return;
        }

        var best = new Dictionary<string, long>(board.State.Best, StringComparer.Ordinal) { [walk.Walker] = walk.Total };
        board.State = new()
        {
            Walks = board.State.Walks + 1,
            Best = best.OrderByDescending(one => one.Value).Take(10).ToDictionary(StringComparer.Ordinal),
            Last = (GeoStreamToken)token,
        };
        try
        {
            await board.WriteStateAsync();
        }
        catch
        {
            DeactivateOnIdle(); // The event arrives again, at an activation that has read what is stored.
            throw;
        }
    }
}
