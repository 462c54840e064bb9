using System.Text;
using ActorHa.Cli;

Console.OutputEncoding = Encoding.UTF8;
#if NATIVE_STATUS
if (NativeStatus.Parse(args) is not { } status) return NativeStatus.RunFullProgram(args);
var terminal = Terminal.OfProcess().WithProgress();
using (terminal.Progress) return await status.RunAsync(terminal);
#else
var terminal = Terminal.OfProcess().WithProgress();
using (terminal.Progress) return await new CommandLine(terminal).RunAsync(args);
#endif
