using OrleansGeo.Placement;

namespace OrleansGeo.Tests.Unit.Placement;

/// <summary>Tests when a node counts as the main user of a range.</summary>
public sealed class RangeUsersTests
{
    [Theory]
    [InlineData(400, 100, 500, true)]
    [InlineData(400, 101, 501, false)]
    [InlineData(99, 0, 99, false)]
    [InlineData(400, 0, 1_601, false)]
    public void The_main_user_sends_enough_of_the_calls_and_of_all_requests(int own, int others, int requests, bool isMain)
    {
        var users = new RangeUsers();
        for (var i = 0; i < own + others; i++)
        {
            users.Count(new(i < own ? 2 : 1));
        }

        Assert.Equal((isMain ? new(2) : NodeId.None, NodeId.None), (users.EndPeriod(requests), users.EndPeriod(0)));
    }
}
