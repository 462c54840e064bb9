using ActorHa.Ports.Api;
using static ActorHa.Cli.Procedures.ClusterOperator;

namespace ActorHa.Cli.Procedures;

/// <summary>The self-test's guest, as its hosts report it. It remembers every write that was ever seen on the disk.</summary>
internal sealed class TestGuest(ClusterOperator cluster, string storage)
{
    public const string Name = SelfTestRequest.Guest;

    /// <summary>After a few lost writes, the guest goes on at a sector that was read before.</summary>
    private const int Overlap = 64;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100), PollTimeout = TimeSpan.FromSeconds(10);

    private readonly TimeProvider _clock = cluster.Call.Terminal.Clock;

    /// <summary>For each boot, the highest number that was seen.</summary>
    private readonly Dictionary<long, long> _completed = [];

    private readonly Dictionary<string, long> _lastSeenAt = [];

    /// <summary>The newest record that was seen.</summary>
    public TestRecordDto Last { get; private set; } = new(0, 0, 0);

    /// <summary>
    /// The time since this host last showed a new write. The next host may find later writes of the same boot, but only after the outage.
    /// </summary>
    public TimeSpan SinceWriteOn(string host) => _clock.GetElapsedTime(_lastSeenAt[host]);

    public Task<SelfTestAnswerDto> AskAsync(string host, SelfTestAction action) => SendAsync(Request(host, action), StepTimeout);

    /// <summary>Has a host drill one fence level of another, on which this guest may run.</summary>
    public Task DrillAsync(string host, string target, int level) =>
        SendAsync(Request(host, SelfTestAction.Fence) with { Target = target, Level = level }, StepTimeout);

    /// <summary>Reads the disk wherever the guest runs, until it has a new record there that fits. Returns that host.</summary>
    /// <param name="timeout">The limit for the whole wait.</param>
    /// <param name="fits">Is given the host and the record.</param>
    /// <param name="inspect">Sees every status, and may end the wait with an exception.</param>
    public async Task<string> WaitForWriteAsync(TimeSpan timeout, Func<string, TestRecordDto, bool> fits, Action<StatusDto>? inspect = null)
    {
        // A read from a host that has just lost its power takes long to fail, and must not delay the reads from the next host.
        Dictionary<string, Task<SelfTestAnswerDto>> reads = [];
        var began = _clock.GetTimestamp();
        var reason = "";
        var back = Overlap;
        while (_clock.GetElapsedTime(began) < timeout)
        {
            var status = await cluster.StatusAsync();
            inspect?.Invoke(status);
            var vm = Vm(status, Name) ?? throw new ProcedureException($"{Name} was removed from the configuration");
            reason = vm.Reason.Length > 0 ? vm.Reason : $"it is {vm.StateName} on {vm.Host}";
            if (vm is { State: VmState.Active, Host: { } host } && !reads.ContainsKey(host))
                reads[host] = SendAsync(Request(host, SelfTestAction.Read) with { From = Math.Max(1, Last.Sector - back) }, PollTimeout);
            await Task.Delay(Poll, _clock, cluster.Call.Cancel);
            foreach (var (reader, read) in reads.Where(each => each.Value.IsCompleted).ToList())
            {
                reads.Remove(reader);
                if (!read.IsCompletedSuccessfully) reason = read.Exception?.InnerException?.Message ?? reason;
                // A replica ends before the last record that was seen.
                else if (read.Result.Records.Count == 0) back = Math.Min(back + SelfTestRequest.MinSectorsPerRead, Last.Sector + Overlap);
                else if (Note(reader, read.Result.Records) && fits(reader, Last)) return reader;
            }
        }
        throw new ProcedureException($"the guest's next write was not seen within {timeout.TotalMinutes:0} min: {reason}");
    }

    /// <summary>Reads the whole disk on this host, and compares it with all that was seen before.</summary>
    public async Task<SelfTestWriteCheck> CheckAsync(string host)
    {
        var disk = await ReadAsync(host, 1);
        var check = SelfTestWriteCheck.Of(_completed, disk);
        Note(host, disk);
        return check;
    }

    /// <summary>Forgets the writes that the disk on this host lacks. Returns those of the earlier boots as they were seen before.</summary>
    public async Task<IReadOnlyDictionary<long, long>> AcceptLossAsync(string host)
    {
        var before = _completed.Where(boot => boot.Key != Last.Boot).ToDictionary();
        var disk = await ReadAsync(host, 1);
        _completed.Clear();
        Note(host, disk);
        return before;
    }

    /// <summary>Compares a kept copy with the writes that were seen before its failover.</summary>
    public async Task<SelfTestWriteCheck> CheckKeptAsync(KeptCopyDto copy, IReadOnlyDictionary<long, long> completed) =>
        SelfTestWriteCheck.Of(completed, await ReadAsync(copy.Host, 1, copy.Name));

    /// <summary>Reads what was written since the last look, so that a loss of it would be noticed.</summary>
    public async Task CatchUpAsync(string host) => Note(host, await ReadAsync(host, Last.Sector + 1));

    private SelfTestRequest Request(string host, SelfTestAction action) => new(host, action, storage, cluster.Call.Terminal.Operator);

    private Task<SelfTestAnswerDto> SendAsync(SelfTestRequest request, TimeSpan timeout) =>
        cluster.Call.Agent.RequestAsync<SelfTestRequest, SelfTestAnswerDto>(ApiContract.SelfTest, request, timeout, cluster.Call.Cancel);

    private async Task<List<TestRecordDto>> ReadAsync(string host, int from, string? keptCopy = null)
    {
        List<TestRecordDto> records = [];
        while (true)
        {
            var request = Request(host, SelfTestAction.Read) with { From = from, KeptCopy = keptCopy };
            var page = (await SendAsync(request, StepTimeout)).Records;
            records.AddRange(page);
            // The guest goes on writing, so the last page is short and not empty.
            if (page.Count == 0 || page[^1].Sector < from + SelfTestRequest.MinSectorsPerRead) return records;
            from = page[^1].Sector + 1;
        }
    }

    /// <summary>Whether any of these records is new.</summary>
    private bool Note(string host, IEnumerable<TestRecordDto> records)
    {
        var before = Last;
        foreach (var record in records.Where(record => record.Number > _completed.GetValueOrDefault(record.Boot)))
        {
            _completed[record.Boot] = record.Number;
            Last = record;
            _lastSeenAt[host] = _clock.GetTimestamp();
        }
        return Last != before;
    }
}
