using Microsoft.Extensions.Logging;
using Orleans.EventSourcing;
using Orleans.Runtime;

namespace OrleansGeo.Tests.Sdk.Providers;

/// <summary>An activation of a journaled grain, whose events are texts and whose view is their list.</summary>
internal sealed class JournalActivation(GrainId id) : ILogViewAdaptorHost<List<string>, string>, ILogConsistencyProtocolServices
{
    public ILogViewAdaptor<List<string>, string> Log { get; set; } = null!;

    public int Applied { get; private set; }

    public int Issues { get; private set; }

    public GrainId GrainId => id;

    public string MyClusterId => "cluster";

    public void UpdateView(List<string> view, string entry)
    {
        view.Add(entry);
        Applied++;
    }

    // Orleans would wait in real time.
    public void OnConnectionIssue(ConnectionIssue issue) => (Issues, issue.RetryDelay) = (Issues + 1, TimeSpan.Zero);

    public T DeepCopy<T>(T value) => (T)(object)((List<string>)(object)value!).ToList();

    public void ProtocolError(string msg, bool throwexception) => throw new OrleansException(msg);

    public void CaughtException(string where, Exception e) => Assert.Fail($"{e}");

    public void CaughtUserCodeException(string callback, string where, Exception e) => Assert.Fail($"{e}");

    void ILogConsistencyProtocolServices.Log(LogLevel level, string format, params object[] args)
    {
    }

    public void OnViewChanged(bool tentative, bool confirmed)
    {
    }

    public void OnConnectionIssueResolved(ConnectionIssue issue)
    {
    }
}
